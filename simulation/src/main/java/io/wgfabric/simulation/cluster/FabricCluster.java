package io.wgfabric.simulation.cluster;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.api.Address;
import io.wgfabric.api.Role;
import io.wgfabric.core.wire.BuildVersion;
import io.wgfabric.manager.server.ManagerClients;
import io.wgfabric.simulation.containers.ContainerNetwork;
import io.wgfabric.simulation.containers.Privilege;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.KernelLimits;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.LocalMachine;
import io.wgfabric.simulation.machine.Machine;
import io.wgfabric.simulation.machine.Network;
import io.wgfabric.simulation.machine.Parallel;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.machine.Times;
import io.wgfabric.simulation.machine.Trees;
import io.wgfabric.simulation.netns.LabNetwork;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A fabric of real programs on this machine, for tests that kill, hang, cut off and add nodes:
 *
 * <pre>{@code
 * try (FabricCluster fabric = FabricCluster.of(3, 2).start()) {
 *     fabric.leader().kill();
 *     FabricNode shop = fabric.addPeer();
 *     assertTrue(fabric.awaitMesh().isComplete());
 * }
 * }</pre>
 *
 * <p>What is made is removed by {@link #close}, but for the {@link #logs}. Blocking; thread-safe. What cannot be done,
 * or not within three minutes, is a {@link LabException}.
 */
public final class FabricCluster implements AutoCloseable {
    private static final int MAX_MANAGERS = 7;

    /** The limit of nodes, since on one machine the number of their pairs grows with its square. */
    private static final int MAX_NODES = 208;

    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final int TOKEN_USES = 10_000;

    /** The kinds of machines that nodes run on. */
    public enum Engine {
        /** Containers of the images that {@code deploy/images/build} makes. */
        DOCKER,
        /** Network namespaces, which need root. */
        NETNS,
        /** Plain processes with loopback addresses: managers without tunnels, and embedded members. */
        PROCESS
    }

    /** Makes the command of an application's own member. */
    public interface Member {
        /** @param all the addresses of all members, in their order */
        List<String> command(LocalMachine self, List<Address> all);
    }

    /** The settings of a cluster before it starts. Not thread-safe. */
    public static final class Plan {
        private final int managers;
        private final int peers;
        private Privilege privilege = Privilege.NET_ADMIN;
        private String tag = BuildVersion.text();
        private Consumer<String> progress = line -> {};
        private Path logs = Network.LOGS;
        private boolean routed;
        private boolean tunnels = true;
        Engine engine = Engine.DOCKER;
        List<String> java = Jvm.QUICK;

        @Nullable Path launcher;

        @Nullable Member member;

        Pattern serves = Pattern.compile("");

        private Plan(int managers, int peers) {
            if (managers < 1 || managers > MAX_MANAGERS || peers < 0 || managers + peers > MAX_NODES) {
                throw new IllegalArgumentException("a cluster has 1 to " + MAX_MANAGERS + " managers, and at most "
                        + MAX_NODES + " nodes, not " + managers + " managers and " + peers + " peers");
            }
            this.managers = managers;
            this.peers = peers;
        }

        /** Sets the kind of machines; containers by default. */
        public Plan on(Engine wanted) {
            engine = wanted;
            return this;
        }

        /** Takes network namespaces with a router between them, so that a host may have any address, or be behind a NAT. */
        public Plan routed() {
            routed = true;
            return on(Engine.NETNS);
        }

        /** Lets managers take no part in the mesh; not for containers. */
        public Plan withoutTunnels() {
            tunnels = false;
            return this;
        }

        /** Sets Java's options for the nodes; {@link Jvm#QUICK} by default. Not for containers. */
        public Plan java(List<String> options) {
            java = List.copyOf(options);
            return this;
        }

        /** Starts nodes by the {@code fabric} command of some build, with its own options of Java. Not for containers. */
        public Plan launcher(Path file) {
            launcher = file;
            return this;
        }

        /**
         * Runs an application that embeds the library in the place of each manager; not for containers. They are killed,
         * cut off and started again as managers are, and asked by the application's own interface.
         *
         * @param ready what the application prints once it serves; empty to wait for nothing
         */
        public Plan embedding(String ready, Member command) {
            member = command;
            serves = Pattern.compile(ready, Pattern.LITERAL);
            return this;
        }

        /** Sets the privilege of containers; {@link Privilege#NET_ADMIN} by default. */
        public Plan privilege(Privilege wanted) {
            privilege = wanted;
            return this;
        }

        /** Sets the tag of both images; this library's own version by default. */
        public Plan tag(String wanted) {
            tag = wanted;
            return this;
        }

        /** Sets a listener that gets a line about each step; several threads call it. */
        public Plan progress(Consumer<String> listener) {
            progress = listener;
            return this;
        }

        /** Sets the folder in which the nodes' logs are kept; {@code target/logs} by default. */
        public Plan logs(Path folder) {
            logs = folder;
            return this;
        }

        boolean hasTunnels() {
            return tunnels && engine != Engine.PROCESS;
        }

        /** Makes the network and no node, for a test that adds each one itself. */
        public FabricCluster open() {
            if ((engine == Engine.DOCKER && (!tunnels || member != null)) || (engine == Engine.PROCESS && peers > 0)) {
                throw new IllegalStateException("this cannot run on " + engine + ": choose on(Engine.NETNS)");
            }
            KernelLimits.tooLowFor(managers + peers).forEach(progress);
            LabNetwork.Layout layout = routed ? LabNetwork.Layout.ROUTED : LabNetwork.Layout.forHosts(managers + peers);
            Network network = switch (engine) {
                case DOCKER -> ContainerNetwork.open(tag, privilege, logs, progress);
                case NETNS -> LabNetwork.open(layout, logs, progress);
                case PROCESS -> Network.loopback(logs);
            };
            if (tunnels && network instanceof LabNetwork lab) {
                progress.accept("nodes use " + lab.provideWireGuard(progress));
            }
            return new FabricCluster(this, network);
        }

        /** Starts the managers one after another, then the peers some at a time; if that fails, nothing is left. */
        public FabricCluster start() {
            FabricCluster cluster = open();
            try {
                if (member != null) {
                    cluster.embed(member);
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

    private final Plan plan;
    private final Network network;
    private final List<FabricNode> nodes = new CopyOnWriteArrayList<>();
    private final Map<Role, Integer> numbers = new ConcurrentHashMap<>();
    private @Nullable JoinToken peerToken;
    private @Nullable RestClient rest;

    private FabricCluster(Plan plan, Network network) {
        this.plan = plan;
        this.network = network;
    }

    /** @throws IllegalArgumentException if these are too few or too many */
    public static Plan of(int managers, int peers) {
        return new Plan(managers, peers);
    }

    /** Returns the reason why there can be no cluster in containers here; empty if there can be one. */
    public static Optional<String> whyNot() {
        return ContainerNetwork.whyNot(BuildVersion.text());
    }

    /**
     * Skips the test that calls it where there can be no cluster in containers, and says why; with {@code
     * -Dfabric.engine=required} it fails instead.
     */
    public static void assumePossible() {
        whyNot().ifPresent(ContainerNetwork::skip);
    }

    /** Returns the name that marks all containers or namespaces of this cluster. */
    public String id() {
        return network.id();
    }

    /** Returns the network of a cluster in namespaces, to which a test adds routers and other hosts. */
    public LabNetwork network() {
        return (LabNetwork) network;
    }

    /** Returns all managers, also those that do not run. */
    public List<FabricNode> managers() {
        return nodes.stream().filter(FabricNode::isManager).toList();
    }

    /** Returns all peers, also those that do not run. */
    public List<FabricNode> peers() {
        return nodes.stream().filter(node -> !node.isManager()).toList();
    }

    /** Returns all nodes, also those that do not run. */
    public List<FabricNode> nodes() {
        return List.copyOf(nodes);
    }

    /** Returns the nodes whose programs run. */
    public List<FabricNode> running() {
        return nodes.stream().filter(FabricNode::isRunning).toList();
    }

    /** Returns the first manager that runs. */
    public FabricNode manager() {
        return managers().stream()
                .filter(FabricNode::isRunning)
                .findFirst()
                .orElseThrow(() -> new LabException("no manager runs"));
    }

    public FabricNode node(String name) {
        return nodes.stream()
                .filter(node -> node.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new LabException("there is no node '" + name + "'"));
    }

    /** Asks all nodes that run, some at a time; returns the answers in the order of the nodes. */
    public <R> Map<FabricNode, R> onAll(Function<FabricNode, R> question) {
        return Parallel.map(running(), question);
    }

    /** Adds a machine for a node, named {@code m1} or {@code p1} and so on; nothing runs on it yet. */
    public FabricNode prepare(Role role) {
        int number = numbers.merge(role, 1, Integer::sum);
        return prepare(role, network.add((role == Role.MGMT ? "m" : "p") + number, role, number));
    }

    /** Takes a machine of the test's own for a node of the same name; nothing runs on it yet. */
    public FabricNode prepare(Role role, Machine machine) {
        FabricNode node = new FabricNode(machine, role == Role.MGMT, plan);
        nodes.add(node);
        nodes.sort(Comparator.comparing((FabricNode each) -> !each.isManager()).thenComparing(FabricNode::address));
        return node;
    }

    private void embed(Member member) {
        List<Address> all = Stream.generate(() -> prepare(Role.MGMT).address())
                .limit(plan.managers)
                .toList();
        nodes.forEach(node -> node.local().install(member.command(node.local(), all)));
        restart(nodes);
    }

    /** Founds the cluster, or lets one more manager join it with a token of its own. */
    public FabricNode addManager() {
        return addManager(nodes.isEmpty() ? null : createToken(Role.MGMT, 1));
    }

    /** Lets one more manager join with this token. */
    public FabricNode addManager(@Nullable JoinToken token) {
        return start(prepare(Role.MGMT), token, List.of());
    }

    /** Adds a peer, with the token of this cluster's peers. */
    public FabricNode addPeer() {
        return addPeer(peerToken());
    }

    /** Adds a peer on a machine of the test's own, and returns once it reaches a manager. */
    public FabricNode addPeer(Machine machine) {
        FabricNode peer = start(prepare(Role.PEER, machine), peerToken(), List.of());
        machine.awaitAnswer(manager().v4());
        return peer;
    }

    /**
     * Adds a peer with this token. From its first moment on it asks a manager for an echo.
     *
     * @throws NodeFailure if it is refused, with what the peer said; it is no node of this cluster then
     */
    public FabricNode addPeer(JoinToken token) {
        return addPeer(token, List.of(manager()));
    }

    /** Adds a peer that asks these nodes for an echo from its first moment on, for its {@link FabricNode#joinTimes}. */
    public FabricNode addPeer(JoinToken token, List<FabricNode> asked) {
        return start(
                prepare(Role.PEER), token, asked.stream().map(FabricNode::v4).toList());
    }

    /** Adds this many peers, some at a time, with the token of this cluster's peers. */
    public List<FabricNode> addPeers(int count) {
        return count == 0 ? List.of() : addPeers(count, peerToken());
    }

    /** Adds this many peers with this token, some at a time. */
    public List<FabricNode> addPeers(int count, JoinToken token) {
        // A start keeps a processor busy, so more at once would only make each one look slow. An engine waits a lot.
        int width = Runtime.getRuntime().availableProcessors() * (plan.engine == Engine.DOCKER ? 2 : 1);
        List<Integer> each = IntStream.range(0, count).boxed().toList();
        return List.copyOf(Parallel.map(each, width, number -> addPeer(token)).values());
    }

    private FabricNode start(FabricNode node, @Nullable JoinToken token, List<Address> asked) {
        try {
            node.begin(token);
            if (!asked.isEmpty()) {
                node.watchJoin(asked);
            }
            node.awaitUp();
        } catch (LabException e) {
            nodes.remove(node);
            throw e;
        }
        plan.progress.accept(node + " is up");
        return node;
    }

    /** Starts nodes again at once, since no manager serves before there is a majority; returns once all are up. */
    public void restart(List<FabricNode> killed) {
        killed.forEach(FabricNode::resume);
        killed.forEach(FabricNode::awaitUp);
    }

    /** Removes a node from the cluster, and returns once its program has ended. */
    public void remove(FabricNode node) {
        ask("node", "remove", node.name(), "--keep-token");
        node.machine().awaitEnd();
        nodes.remove(node);
    }

    /** Returns the token of this cluster's peers. */
    public synchronized JoinToken peerToken() {
        if (peerToken == null) {
            peerToken = createToken(Role.PEER, TOKEN_USES);
        }
        return peerToken;
    }

    /** Creates a token for this many joins within a day, 0 for any number; with more options of {@code token create}. */
    public JoinToken createToken(Role role, int uses, String... options) {
        List<String> command = Shell.words(
                "token",
                "create",
                "--role",
                role.text(),
                "--ttl",
                "24h",
                "--uses",
                uses == 0 ? "unlimited" : uses,
                List.of(options));
        return JoinToken.of(ask(command.toArray(String[]::new)));
    }

    /** Runs a {@code fabric} command at the managers in turn until one answers, for 90 s: a leader may be missing. */
    public JsonNode ask(String... arguments) {
        long start = System.nanoTime();
        for (int turn = 0; ; turn++) {
            FabricNode asked = managers().get(turn % managers().size());
            try {
                return (asked.isRunning() ? asked : manager()).ask(arguments);
            } catch (LabException e) {
                if (Times.since(start).compareTo(PATIENCE) > 0
                        || managers().stream().noneMatch(FabricNode::isRunning)) {
                    throw e;
                }
            }
        }
    }

    /** Returns the first admin's client, which starts no program for a request; not for containers. */
    public synchronized RestClient rest() {
        if (rest == null) {
            LocalMachine first = node("m1").local();
            Path operator = Trees.write(
                    network.folder().resolve("operator.json"),
                    Trees.read(first.seen(first.data().resolve("operator.json")), 0));
            rest = new RestClient((LocalMachine) network.add("client", Role.MGMT, MAX_NODES), operator, this::managers);
        }
        return rest;
    }

    /** Returns {@code HOST:PORT} of every manager's REST interface. */
    public List<String> apis() {
        return managers().stream().map(FabricNode::api).toList();
    }

    /** Returns a client of the first admin in this process, which reaches managers that are plain processes. */
    public ControlClient operator() {
        try {
            ControlClient client =
                    ManagerClients.forOperator(node("m1").local().data().resolve("operator.json"));
            client.setManagers(apis());
            return client;
        } catch (IOException e) {
            throw new LabException("cannot read the operator's file: " + e.getMessage(), e);
        }
    }

    /** Returns the manager that leads now. */
    public FabricNode leader() {
        return node(Await.value(
                "a leader", () -> ask("status").path("leader").path("name").stringValueOpt()));
    }

    /** Returns the public WireGuard keys of both planes by which the managers know a node. */
    public Set<String> keys(FabricNode node) {
        return keys(ask("node", "show", node.name()));
    }

    /** Returns the keys in an answer about a node. */
    public static Set<String> keys(JsonNode shown) {
        return Set.of(
                shown.at("/keys/main").asString("main?"),
                shown.at("/keys/spare").asString("spare?"));
    }

    /** Gives a node new keys; returns once all nodes know only those. */
    public void rotate(FabricNode node) {
        String before = node.key();
        ask("node", "rotate", node.name());
        // The main plane gets its key last, and a look at it leaves the processors to the nodes.
        Await.until(
                node + " has new keys and is at rest",
                () -> !node.key().equals(before)
                        && !ask("node", "show", node.name()).hasNonNull("rotation"));
    }

    /** Waits until each manager answers itself, with the same state and a vote; returns the revision and digest. */
    public String awaitOneState() {
        return Await.value("all managers hold the same state", () -> {
            Set<String> states =
                    new HashSet<>(Parallel.map(managers(), this::state).values());
            return states.size() == 1
                    ? states.stream().filter(state -> !state.isEmpty()).findAny()
                    : Optional.empty();
        });
    }

    private String state(FabricNode manager) {
        JsonNode status = manager.ask("status");
        boolean takesPart = status.at("/manager/name").asString("").equals(manager.name())
                && status.path("voters").size() == managers().size();
        return takesPart
                ? "revision %s, digest %.12s"
                        .formatted(
                                status.path("revision"), status.path("digest").asString(""))
                : "";
    }

    /** Waits until every node that runs reaches every other, for at most 90 s plus 3 s per node. */
    public Reachability awaitMesh() {
        return Reachability.await(running(), PATIENCE.plusSeconds(3L * nodes.size()));
    }

    /** Returns the folder with the logs of the nodes; those of containers are there after {@link #close}. */
    public Path logs() {
        return network.logs();
    }

    /** Returns what is left of this cluster; nothing after {@link #close}. */
    public List<String> leftovers() {
        return network.leftovers();
    }

    /** Removes the cluster, also a node that another thread is about to add. */
    @Override
    public void close() {
        network.close();
    }
}
