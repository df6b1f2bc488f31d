package io.wgfabric.simulation.internal.cluster;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.BuildVersion;
import io.wgfabric.simulation.ContainerPrivilege;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.FabricCluster.Engine;
import io.wgfabric.simulation.MeshReachability;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.containers.ContainerNetwork;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.KernelLimitChecker;
import io.wgfabric.simulation.internal.machine.LocalTestHost;
import io.wgfabric.simulation.internal.machine.ParallelTaskRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.machine.TestHost;
import io.wgfabric.simulation.internal.machine.TestNetwork;
import io.wgfabric.simulation.internal.netns.NamespaceNetwork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The implementation of {@link FabricCluster}. It also gives this project's tests and the lab access to the hosts and
 * the network.
 *
 * <p>{@link #close} removes all resources except the {@link #logDirectory}. This class is thread-safe. Its methods
 * block, and throw {@link TestClusterException} if an operation fails or takes longer than three minutes.
 */
public final class ClusterDriver implements AutoCloseable {
    private static final int MAX_MANAGERS = 7;

    /** The maximum cluster size. All nodes share one host, and the number of pairs grows quadratically. */
    private static final int MAX_NODES = 208;

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int TOKEN_USES = 10_000;

    /** An application that embeds a manager. */
    public interface EmbeddedApp {
        /**
         * Returns the command line that starts one instance of the application, given the addresses of all instances.
         */
        List<String> command(LocalTestHost self, List<Address> addresses);
    }

    /** Prepares a manager's machine to run an application, given the addresses of all instances. */
    interface AppInstaller {
        void install(TestNetwork network, TestHost machine, List<Address> addresses);
    }

    /** Configures and starts a {@link ClusterDriver}. Not thread-safe. */
    public static final class Builder {
        private final int managers;
        private final int peers;
        private ContainerPrivilege privilege = ContainerPrivilege.NET_ADMIN;
        private String tag = BuildVersion.text();
        private Consumer<String> progress = line -> {};
        private Path logDirectory = TestNetwork.DEFAULT_LOG_DIRECTORY;
        private boolean routed;
        private boolean tunnels = true;
        Engine engine = Engine.DOCKER;
        List<String> jvmOptions = JavaCommandLineBuilder.FAST_STARTUP;

        @Nullable Path launcher;

        @Nullable AppInstaller appInstaller;

        Pattern readyPattern = Pattern.compile("");

        private Builder(int managers, int peers) {
            if (managers < 1 || managers > MAX_MANAGERS || peers < 0 || managers + peers > MAX_NODES) {
                throw new IllegalArgumentException("cluster must have 1 to " + MAX_MANAGERS + " managers and at most "
                        + MAX_NODES + " nodes, got " + managers + " managers and " + peers + " peers");
            }
            this.managers = managers;
            this.peers = peers;
        }

        /** Selects whether nodes run in containers, namespaces or plain processes. Default: {@link Engine#DOCKER}. */
        public Builder withEngine(Engine value) {
            engine = value;
            return this;
        }

        /** Uses network namespaces connected by a router, so that a host can have any address or be behind a NAT. */
        public Builder withRoutedNetwork() {
            routed = true;
            return withEngine(Engine.NETNS);
        }

        /** Starts the managers without WireGuard tunnels. Not supported for containers. */
        public Builder withoutTunnels() {
            tunnels = false;
            return this;
        }

        /**
         * Sets the nodes' JVM options, by default {@link JavaCommandLineBuilder#FAST_STARTUP}. In containers, they apply only
         * to an embedding application.
         */
        public Builder withJvmOptions(List<String> options) {
            jvmOptions = List.copyOf(options);
            return this;
        }

        /** Starts the nodes with the given {@code fabric} launcher script. Not supported for containers. */
        public Builder withLauncher(Path file) {
            launcher = file;
            return this;
        }

        /**
         * Replaces each manager with an application that embeds the library. The instances can be killed, partitioned
         * and restarted like managers, but must be queried through the application's own API. Not supported for
         * containers.
         *
         * @param readyMessage the text that the application prints when it is ready; empty to skip the wait
         */
        public Builder withEmbeddedApp(String readyMessage, EmbeddedApp app) {
            return withApp(readyMessage, (network, machine, addresses) -> {
                if (!(machine instanceof LocalTestHost local)) {
                    throw new IllegalStateException("a test cluster in Docker cannot run a command of this host;"
                            + " pass the application's main class, or use withEngine(Engine.NETNS)");
                }
                local.setCommand(app.command(local, addresses));
            });
        }

        /**
         * Replaces each manager with a Java application from this JVM's class path that serves an {@code
         * EmbeddedManager} on port 7443, with the data directory in {@code FABRIC_DATA} and the node name in {@code FABRIC_NAME}. Works with every engine, and
         * the cluster's methods manage it like any other.
         *
         * @param readyMessage the text that the application prints when it is ready
         * @param environment returns the application's environment variables, given the addresses of all instances
         */
        public Builder withEmbeddedApp(
                String readyMessage, Class<?> mainClass, Function<List<Address>, Map<String, String>> environment) {
            return withApp(readyMessage, (network, machine, addresses) -> {
                if (machine instanceof LocalTestHost local) {
                    local.setCommand(cliCommand());
                }
                Map<String, String> variables = new HashMap<>(environment.apply(addresses));
                variables.put("FABRIC_NAME", machine.name());
                machine.setApplication(
                        network instanceof ContainerNetwork containers
                                ? containers.javaCommand(jvmOptions, mainClass)
                                : JavaCommandLineBuilder.forMainClass(jvmOptions, mainClass),
                        variables);
            });
        }

        private Builder withApp(String readyMessage, AppInstaller installer) {
            appInstaller = installer;
            readyPattern = Pattern.compile(readyMessage, Pattern.LITERAL);
            return this;
        }

        /** Sets the Linux privileges of the Docker containers. The default is {@link ContainerPrivilege#NET_ADMIN}. */
        public Builder withPrivilege(ContainerPrivilege value) {
            privilege = value;
            return this;
        }

        /** Sets the tag of the manager and agent images. The default is the version of this library. */
        public Builder withImageTag(String imageTag) {
            tag = imageTag;
            return this;
        }

        /** Sets a listener for progress messages. It is called from multiple threads. */
        public Builder withProgressListener(Consumer<String> listener) {
            progress = listener;
            return this;
        }

        /** Sets the directory for node logs. The default is {@code target/logs}. */
        public Builder withLogDirectory(Path directory) {
            logDirectory = directory;
            return this;
        }

        List<String> cliCommand() {
            return launcher == null
                    ? JavaCommandLineBuilder.fabric(jvmOptions)
                    : JavaCommandLineBuilder.launcher(launcher.toString(), List.of());
        }

        boolean hasTunnels() {
            return tunnels && engine != Engine.PROCESS;
        }

        /** Creates the network without any nodes, for tests that add the nodes themselves. */
        public ClusterDriver startEmpty() {
            if (engine == Engine.DOCKER && !tunnels) {
                throw new IllegalStateException(
                        "a test cluster in Docker cannot disable tunnels; use withEngine(Engine.NETNS)");
            }
            if (engine == Engine.PROCESS && peers > 0) {
                throw new IllegalStateException("a test cluster of plain processes supports only managers, not peers;"
                        + " use withEngine(Engine.NETNS)");
            }
            KernelLimitChecker.warningsFor(managers + peers).forEach(progress);
            NamespaceNetwork.Topology topology =
                    routed ? NamespaceNetwork.Topology.ROUTED : NamespaceNetwork.Topology.forHosts(managers + peers);
            TestNetwork network = switch (engine) {
                case DOCKER -> ContainerNetwork.open(tag, privilege, logDirectory, progress);
                case NETNS -> NamespaceNetwork.open(topology, logDirectory, progress);
                case PROCESS -> TestNetwork.loopback(logDirectory);
            };
            if (tunnels && network instanceof NamespaceNetwork namespaceNetwork) {
                progress.accept(namespaceNetwork.ensureWireGuard(progress));
            }
            return new ClusterDriver(this, network);
        }

        /** Starts the managers sequentially, then the peers in parallel. Removes the cluster if startup fails. */
        public ClusterDriver start() {
            ClusterDriver cluster = startEmpty();
            try {
                if (appInstaller != null) {
                    IntStream.range(0, managers).forEach(number -> cluster.createNode(NodeRole.MGMT));
                    cluster.startEmbeddedApp();
                }
                while (cluster.managers().size() < managers) {
                    cluster.addManager();
                }
                cluster.addPeers(peers);
                return cluster;
            } catch (RuntimeException e) {
                cluster.close();
                throw e;
            }
        }
    }

    private final Builder config;
    private final TestNetwork network;
    private final List<NodeDriver> nodes = new CopyOnWriteArrayList<>();
    private final Map<NodeRole, Integer> nodeCounts = new EnumMap<>(NodeRole.class);
    private final Map<String, Integer> nameCounts = new HashMap<>();
    private @Nullable JoinToken peerToken;
    private @Nullable RestClient restClient;

    private ClusterDriver(Builder config, TestNetwork network) {
        this.config = config;
        this.network = network;
    }

    public static Builder of(int managers, int peers) {
        return new Builder(managers, peers);
    }

    /** Returns the reason why a Docker cluster cannot run on this host, or empty if it can. */
    public static Optional<String> unavailableReason() {
        return ContainerNetwork.unavailableReason(BuildVersion.text());
    }

    /** Returns the ID that labels all containers or namespaces of this cluster. */
    public String id() {
        return network.id();
    }

    /**
     * Returns the cluster's test network. Tests can add routers and other hosts to it. Only for clusters that run in
     * network namespaces.
     */
    public NamespaceNetwork network() {
        return (NamespaceNetwork) network;
    }

    /** Returns all managers, including stopped ones. */
    public List<NodeDriver> managers() {
        return nodes.stream().filter(NodeDriver::isManager).toList();
    }

    /** Returns all peers, including stopped ones. */
    public List<NodeDriver> peers() {
        return nodes.stream().filter(node -> !node.isManager()).toList();
    }

    /** Returns all nodes, including stopped ones. */
    public List<NodeDriver> nodes() {
        return List.copyOf(nodes);
    }

    public List<NodeDriver> runningNodes() {
        return nodes.stream().filter(NodeDriver::isRunning).toList();
    }

    public NodeDriver manager() {
        return managers().stream()
                .filter(NodeDriver::isRunning)
                .findFirst()
                .orElseThrow(() -> new TestClusterException("no manager is running"));
    }

    public NodeDriver node(String name) {
        return nodes.stream()
                .filter(node -> node.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new TestClusterException("node '" + name + "' not found"));
    }

    /** Applies a function to all running nodes in parallel and returns the results in node order. */
    public <R> Map<NodeDriver, R> mapNodes(Function<NodeDriver, R> function) {
        return ParallelTaskRunner.map(runningNodes(), function);
    }

    /** Creates a node on a new machine without starting it. Nodes are named {@code m1}, {@code p1} and so on. */
    public NodeDriver createNode(NodeRole role) {
        return createNumberedNode(role, role == NodeRole.MGMT ? "m" : "p");
    }

    private NodeDriver createNumberedNode(NodeRole role, String namePrefix) {
        int number;
        String name;
        synchronized (nodeCounts) {
            number = nodeCounts.merge(role, 1, Integer::sum);
            name = namePrefix + nameCounts.merge(namePrefix, 1, Integer::sum);
        }
        return createNode(role, network.add(name, role, number));
    }

    /** Creates a node on the given machine without starting it. The node has the same name as the machine. */
    public NodeDriver createNode(NodeRole role, TestHost machine) {
        NodeDriver node = new NodeDriver(machine, role == NodeRole.MGMT, config);
        nodes.add(node);
        nodes.sort(Comparator.comparing((NodeDriver candidate) -> !candidate.isManager())
                .thenComparing(NodeDriver::address));
        return node;
    }

    /**
     * Starts the embedding application on all managers that {@link #createNode} has created, and waits until they are
     * ready. Only for a cluster from {@link Builder#startEmpty}.
     */
    public void startEmbeddedApp() {
        AppInstaller installer = Objects.requireNonNull(config.appInstaller, "the cluster has no embedded application");
        List<Address> addresses = managers().stream().map(NodeDriver::address).toList();
        managers().forEach(node -> installer.install(network, node.machine(), addresses));
        restart(managers());
    }

    /** Adds a manager to the cluster. The first one bootstraps the cluster; later ones join with a single-use token. */
    public NodeDriver addManager() {
        return addManager(nodes.isEmpty() ? null : createToken(NodeRole.MGMT, 1));
    }

    /** Adds a manager that joins with the given token. With a null token, it bootstraps the cluster instead. */
    public NodeDriver addManager(@Nullable JoinToken token) {
        return start(createNode(NodeRole.MGMT), token, List.of());
    }

    /** Adds a peer that joins with the shared {@link #peerToken}. */
    public NodeDriver addPeer() {
        return addPeer(peerToken());
    }

    /** Adds a peer on the given machine and waits until it can ping a manager. */
    public NodeDriver addPeer(TestHost machine) {
        return addPeer(machine, peerToken());
    }

    /** Like {@link #addPeer(TestHost)}, with the given token. */
    public NodeDriver addPeer(TestHost machine, JoinToken token) {
        NodeDriver peer = start(createNode(NodeRole.PEER, machine), token, List.of());
        machine.awaitPing(manager().v4());
        return peer;
    }

    /** Adds a peer to the cluster. It pings a manager. A rejected join throws {@link NodeStartupException}. */
    public NodeDriver addPeer(JoinToken token) {
        return addPeer(token, List.of(manager()));
    }

    /**
     * Adds a peer that pings the given nodes as soon as it starts. The replies determine its {@link
     * NodeDriver#joinTimings}.
     */
    public NodeDriver addPeer(JoinToken token, List<NodeDriver> pingTargets) {
        NodeDriver peer = createNode(NodeRole.PEER);
        return start(peer, token, pingTargets.stream().map(NodeDriver::v4).toList());
    }

    /**
     * Starts a peer whose join should be rejected with {@link NodeStartupException}. Such peers are named x1, x2 and so
     * on, so that they leave no gap in the names of the others.
     */
    public NodeDriver attemptJoin(JoinToken token) {
        return start(createNumberedNode(NodeRole.PEER, "x"), token, List.of());
    }

    public List<NodeDriver> addPeers(int count) {
        return count == 0 ? List.of() : addPeers(count, peerToken());
    }

    public List<NodeDriver> addPeers(int count, JoinToken token) {
        return addPeers(count, token, List.of(manager()));
    }

    /** Adds peers concurrently; see {@link #addPeer(JoinToken, List)}. Without ping targets, they stay idle. */
    public List<NodeDriver> addPeers(int count, JoinToken token, List<NodeDriver> pingTargets) {
        // Each startup saturates one CPU, so more parallelism would only inflate join times. Docker startups also spend
        // much time waiting.
        int parallelism = Runtime.getRuntime().availableProcessors() * (config.engine == Engine.DOCKER ? 2 : 1);
        List<Integer> indexes = IntStream.range(0, count).boxed().toList();
        return List.copyOf(ParallelTaskRunner.map(indexes, parallelism, number -> addPeer(token, pingTargets))
                .values());
    }

    private NodeDriver start(NodeDriver node, @Nullable JoinToken token, List<Address> pingTargets) {
        try {
            node.launch(token);
            if (!pingTargets.isEmpty()) {
                node.startJoinTimer(pingTargets);
            }
            node.awaitReady();
        } catch (TestClusterException e) {
            nodes.remove(node);
            throw e;
        }
        config.progress.accept("Node " + node + " is ready");
        return node;
    }

    /** Restarts the nodes together and waits until all are ready. A manager is not ready until there is a quorum. */
    public void restart(List<NodeDriver> stoppedNodes) {
        stoppedNodes.forEach(NodeDriver::relaunch);
        stoppedNodes.forEach(NodeDriver::awaitReady);
    }

    /** Removes a node from the cluster and waits for its process to exit. */
    public void remove(NodeDriver node) {
        runCliJson("node", "remove", "--no-wait", node.name(), "--keep-token");
        node.machine().awaitExit();
        nodes.remove(node);
    }

    /** Returns the join token shared by this cluster's peers, creating it on first use. */
    public synchronized JoinToken peerToken() {
        if (peerToken == null) {
            peerToken = createToken(NodeRole.PEER, TOKEN_USES);
        }
        return peerToken;
    }

    /** Creates a 24-hour join token with extra {@code fabric token create} options. Zero uses means unlimited. */
    public JoinToken createToken(NodeRole role, int uses, String... options) {
        Object limit = uses == 0 ? "unlimited" : uses;
        List<String> command = ExternalCommandRunner.args(
                "token", "create", "--role", role.text(), "--ttl", "24h", "--uses", limit, List.of(options));
        return JoinToken.of(runCliJson(command.toArray(String[]::new)));
    }

    /** Runs a {@code fabric} command on a manager and returns its JSON output. Retries on each in turn for 90 s. */
    public JsonNode runCliJson(String... arguments) {
        long start = System.nanoTime();
        for (int attempt = 0; ; attempt++) {
            NodeDriver target = managers().get(attempt % managers().size());
            try {
                return (target.isRunning() ? target : manager()).runCliJson(arguments);
            } catch (TestClusterException e) {
                if (Durations.since(start).compareTo(TIMEOUT) > 0
                        || managers().stream().noneMatch(NodeDriver::isRunning)) {
                    throw e;
                }
            }
        }
    }

    /** Returns a REST client authenticated as the cluster's first administrator. Not supported for containers. */
    public synchronized RestClient restClient() {
        if (restClient == null) {
            LocalTestHost first = node("m1").local();
            Path credentialFile = TestFileUtils.write(
                    network.directory().resolve("operator.json"),
                    TestFileUtils.read(first.hostPath(first.dataDirectory().resolve("operator.json")), 0));
            restClient = new RestClient(
                    (LocalTestHost) network.add("client", NodeRole.MGMT, MAX_NODES), credentialFile, this::managers);
        }
        return restClient;
    }

    /** Returns the REST API address ({@code HOST:PORT}) of every manager. */
    public List<String> apiAddresses() {
        return managers().stream().map(NodeDriver::apiAddress).toList();
    }

    /** Returns the current Raft leader, waiting for an election if necessary. */
    public NodeDriver leader() {
        return node(Await.value(
                "a leader to be elected",
                () -> runCliJson("status").path("leader").path("name").stringValueOpt()));
    }

    /** Returns the public keys that the managers have recorded for a node's two WireGuard interfaces. */
    public Set<String> publicKeys(NodeDriver node) {
        return publicKeys(runCliJson("node", "show", node.name()));
    }

    /** Extracts the WireGuard public keys from the JSON representation of a node. */
    public static Set<String> publicKeys(JsonNode nodeJson) {
        return Set.of(
                nodeJson.at("/keys/main").asString("main?"),
                nodeJson.at("/keys/spare").asString("spare?"));
    }

    /** Rotates a node's WireGuard keys and waits until all nodes use only the new keys. */
    public void rotateKeys(NodeDriver node) {
        String oldKey = node.publicKey();
        runCliJson("node", "rotate", node.name());
        // The main interface is rekeyed last. Polling it first is cheap and leaves the CPU to the nodes.
        Await.until(
                "key rotation of " + node + " to complete",
                () -> !node.publicKey().equals(oldKey)
                        && !runCliJson("node", "show", node.name()).hasNonNull("rotation"));
    }

    /**
     * Waits until all managers report the same state. Each must be a voter. Returns the state's revision and digest.
     */
    public String awaitConsistentState() {
        return Await.value("all managers to have the same state", () -> {
            Set<String> states = new HashSet<>(
                    ParallelTaskRunner.map(managers(), this::stateSummary).values());
            return states.size() == 1
                    ? states.stream().filter(state -> !state.isEmpty()).findAny()
                    : Optional.empty();
        });
    }

    private String stateSummary(NodeDriver manager) {
        JsonNode status = manager.runCliJson("status");
        boolean ready = status.at("/manager/name").asString("").equals(manager.name())
                && status.path("voters").size() == managers().size();
        String digest = status.path("digest").asString("");
        return ready ? "revision %s, digest %.12s".formatted(status.path("revision"), digest) : "";
    }

    /** Waits until all running nodes can ping each other; see {@link MeshProber#await}. */
    public MeshReachability awaitMesh() {
        return MeshProber.await(runningNodes(), meshTimeout());
    }

    public Duration meshTimeout() {
        return TIMEOUT.plusSeconds(3L * runningNodes().size());
    }

    /** Returns the directory that contains the node logs. Container logs are written only by {@link #close}. */
    public Path logDirectory() {
        return network.logDirectory();
    }

    /** Returns the resources of this cluster that still exist. The list should be empty after {@link #close}. */
    public List<String> leakedResources() {
        return network.leakedResources();
    }

    /** Stops and removes the cluster. This includes any node that another thread is still adding. */
    @Override
    public void close() {
        network.close();
    }
}
