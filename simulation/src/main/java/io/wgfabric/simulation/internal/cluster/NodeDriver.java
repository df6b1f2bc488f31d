package io.wgfabric.simulation.internal.cluster;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.JoinTimings;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.LocalTestHost;
import io.wgfabric.simulation.internal.machine.NodeRuntime;
import io.wgfabric.simulation.internal.machine.ProcessResourceUsage;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.machine.TestHost;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A manager or peer of a {@link ClusterDriver}, running on its own machine. Its data survives a kill and restart.
 * Methods block and are thread-safe, but inject only one fault at a time.
 */
public final class NodeDriver {
    public static final String INTERFACE = "wgf0";

    private static final int API_PORT = 7443;
    private static final Pattern READY_PATTERN =
            Pattern.compile("is up\\.|has joined cluster|is running at revision|Joined cluster|Starting node");

    private final TestHost machine;
    private final boolean manager;
    private final ClusterDriver.Builder config;
    private volatile String name;
    private int incarnation = 1;
    private volatile boolean userspace;
    private volatile List<Address> addresses = List.of();
    private volatile Instant startTime = Instant.EPOCH;
    private volatile String timingsFile = "";

    NodeDriver(TestHost machine, boolean manager, ClusterDriver.Builder config) {
        this.machine = machine;
        this.manager = manager;
        this.config = config;
        name = machine.name();
        if (machine instanceof LocalTestHost local && !isEmbedded()) {
            local.setCommand(config.cliCommand());
        }
    }

    public String name() {
        return name;
    }

    public boolean isManager() {
        return manager;
    }

    public TestHost machine() {
        return machine;
    }

    /** Returns the test machine that runs this node as a child process. Throws if the node runs in a container. */
    public LocalTestHost local() {
        return (LocalTestHost) machine;
    }

    /** Returns the network namespace in which this node runs. Throws if the node does not run in one. */
    public NamespaceTestHost host() {
        return (NamespaceTestHost) machine;
    }

    /** Returns the node's underlay address. */
    public Address address() {
        return machine.address();
    }

    /** Returns the REST API address ({@code HOST:PORT}) of this manager. */
    public String apiAddress() {
        return address() + ":" + API_PORT;
    }

    /**
     * Starts this node for the first time. Does not wait until it is ready. A manager without a token bootstraps the
     * cluster.
     */
    public void launch(@Nullable JoinToken token, String... options) {
        List<String> arguments = new ArrayList<>(List.of(options));
        if (manager && !arguments.contains("--advertise")) {
            arguments.addAll(ExternalCommandRunner.args("--advertise", address()));
        }
        if (manager && config.engine == FabricCluster.Engine.PROCESS) {
            arguments.addAll(ExternalCommandRunner.args("--bind", address()));
        }
        if (manager && !config.hasTunnels()) {
            arguments.add("--no-tunnel");
        }
        Map<String, String> environment = token == null ? Map.of() : Map.of("FABRIC_TOKEN", token.text());
        machine.start(
                environment,
                ExternalCommandRunner.args(subcommand(), token == null ? "init" : "join", "--name", name, arguments));
        startTime = Instant.now();
    }

    /**
     * Starts an application that embeds a userspace peer, without waiting for it. It gets {@code FABRIC_DATA}, {@code
     * FABRIC_NAME} and {@code FABRIC_TOKEN}, and prints "Joined cluster" once it is ready. The methods that inspect
     * WireGuard or send pings do not apply to such a node. Not supported for containers.
     */
    public void launchUserspace(JoinToken token, List<String> command) {
        userspace = true;
        machine.setApplication(command, Map.of("FABRIC_NAME", name, "FABRIC_TOKEN", token.text()));
        relaunch();
        startTime = Instant.now();
    }

    private boolean isEmbedded() {
        return manager && config.appInstaller != null;
    }

    private String subcommand() {
        return manager ? "server" : "peer";
    }

    /** Restarts the node from its data directory without waiting for it to be ready. */
    public void relaunch(String... options) {
        machine.start(
                Map.of(),
                ExternalCommandRunner.args(
                        isEmbedded() || userspace ? List.of() : List.of(subcommand(), "run"), List.of(options)));
    }

    /** Restarts the node after {@link #kill} and waits until it is ready. */
    public void restart() {
        relaunch();
        awaitReady();
    }

    /** Waits until the node is ready and has tunnel addresses, or throws {@link NodeStartupException}. */
    public void awaitReady() {
        Pattern readyPattern = isEmbedded() ? config.readyPattern : READY_PATTERN;
        boolean needsTunnel = !isEmbedded() && config.hasTunnels();
        BooleanSupplier ready = () -> readyPattern.matcher(machine.output()).find()
                && (!needsTunnel || !overlayAddresses().isEmpty());
        boolean inTime = Await.poll(
                Await.DEFAULT_TIMEOUT, machine.minPollInterval(), () -> !isRunning() || ready.getAsBoolean());
        OptionalInt status = machine.exitStatus();
        if (!inTime || status.isPresent()) {
            String reason = status.isPresent() ? "exited with status " + status.getAsInt() : "timed out during startup";
            throw new NodeStartupException(this, reason + ": " + String.join("", tailOutput(1)));
        }
    }

    /** Deletes the node's data directory. The next node launched on this machine gets a different name. */
    public synchronized void wipe() {
        local().logEvent("Data directory wiped");
        TestFileUtils.deleteRecursively(local().dataDirectory());
        name = machine.name() + "-" + ++incarnation;
        addresses = List.of();
    }

    /** Returns the last {@code count} non-blank lines that the process has printed since it started. */
    public List<String> tailOutput(int count) {
        List<String> lines =
                machine.output().lines().filter(line -> !line.isBlank()).toList();
        return lines.subList(Math.max(0, lines.size() - count), lines.size());
    }

    /** Runs a {@code fabric} command on the node's machine and returns its output. Throws if the command fails. */
    public String runCli(Object... arguments) {
        ExternalCommandRunner.Result result = machine.runProgram(ExternalCommandRunner.args(arguments));
        if (!result.ok()) {
            throw new TestClusterException("'fabric "
                    + ExternalCommandRunner.args(arguments).get(0) + "' failed on " + this + ": " + result.reason());
        }
        return result.out();
    }

    /** Runs a {@code fabric} command, such as {@code node list}, and parses its JSON output. */
    public JsonNode runCliJson(String... arguments) {
        return RestClient.parseJson(runCli(List.of(arguments), "-o", "json"));
    }

    /** Returns the overlay addresses currently assigned to the node's WireGuard interfaces, if any. */
    public List<Address> overlayAddresses() {
        if (userspace) {
            return netmapAddresses();
        }
        return machine.interfaces().stream()
                .filter(iface -> iface.name().matches("wgf[01]"))
                .flatMap(iface -> iface.addresses().stream())
                .distinct()
                .sorted()
                .toList();
    }

    private List<Address> netmapAddresses() {
        try {
            var store = new LocalNodeStore(local().dataDirectory());
            return store.netmap().member(store.identity().node()).orElseThrow().addresses();
        } catch (IOException e) {
            throw new TestClusterException("cannot read the netmap of " + this + ": " + e.getMessage(), e);
        }
    }

    /** Returns the node's IPv4 overlay address. The first call waits until one is assigned. */
    public Address v4() {
        return awaitOverlayAddress(true);
    }

    /** Returns the node's IPv6 overlay address. The first call waits until one is assigned. */
    public Address v6() {
        return awaitOverlayAddress(false);
    }

    private Address awaitOverlayAddress(boolean v4) {
        return Await.value(this + " to get an overlay address", () -> {
            if (addresses.size() < 2) {
                addresses = overlayAddresses();
            }
            return addresses.stream().filter(address -> address.isV4() == v4).findFirst();
        });
    }

    /** Returns the public key of the main interface, or an empty string if it has none yet. */
    public String publicKey() {
        return run("wg", "show", INTERFACE, "public-key").out().strip();
    }

    /** Returns the allowed IPs that this node has configured for a WireGuard peer. Reads only the main interface. */
    public List<Prefix> allowedIps(NodeDriver peer) {
        String linePrefix = peer.publicKey() + "\t";
        return run("wg", "show", INTERFACE, "allowed-ips")
                .out()
                .lines()
                .filter(line -> line.startsWith(linePrefix) && !line.endsWith("(none)"))
                .flatMap(line -> Stream.of(line.substring(linePrefix.length()).split(" ", -1)))
                .map(Prefix::parse)
                .toList();
    }

    /**
     * Returns whether WireGuard sends this node's packets straight to the given peer. It does not while the pair is idle,
     * relayed or behind a hub.
     */
    public boolean isDirect(NodeDriver peer) {
        String linePrefix = peer.publicKey() + "\t";
        return allowedIps(peer).contains(peer.v4().toPrefix())
                && run("wg", "show", INTERFACE, "endpoints")
                        .out()
                        .lines()
                        .anyMatch(line -> line.startsWith(linePrefix) && !line.startsWith(linePrefix + "127."));
    }

    /** Returns the phase of each on-demand connection that is not idle, such as {@code direct}, by the peer's node ID. */
    public Map<String, String> activeConnections() {
        return pathReport()
                .path("connections")
                .valueStream()
                .collect(Collectors.toMap(
                        entry -> entry.path("peer").asString(),
                        entry -> entry.path("phase").asString()));
    }

    /** Returns the transports of this node's relay sessions: {@code udp}, {@code tls} or {@code none}. */
    public Set<String> relayTransports() {
        return pathReport()
                .path("relays")
                .valueStream()
                .map(relay -> relay.path("transport").asString())
                .collect(Collectors.toSet());
    }

    /** Returns the agent's own UDP ports, which each agent process chooses at random. */
    public List<Integer> agentPorts() {
        return pathReport()
                .path("agentPorts")
                .valueStream()
                .map(JsonNode::asInt)
                .toList();
    }

    private JsonNode pathReport() {
        return Json.mapper()
                .readTree(machine.readFile(
                        local().dataDirectory().resolve("paths.json").toString()));
    }

    public ContinuousPing startPing(Address target, Duration interval) {
        return new ContinuousPing(machine, target, interval);
    }

    public ContinuousPing startPing(Address target) {
        return startPing(target, ContinuousPing.DEFAULT_INTERVAL);
    }

    void startJoinTimer(List<Address> targets) {
        try {
            timingsFile = JoinTimer.startRecording(machine, targets);
        } catch (TestClusterException e) {
            // The peer was rejected and has exited. The caller reports that error; there are no timings.
        }
    }

    /** Returns how long this peer took to join the cluster. Waits until every pinged node has replied. */
    public JoinTimings joinTimings() {
        return Await.value(
                this + " to join and receive a ping reply", () -> JoinTimer.parse(machine.readFile(timingsFile)));
    }

    /** Returns when the node was launched to create or join the cluster. Restarts do not change it. */
    public Instant startTime() {
        return startTime;
    }

    /** Returns the resource usage of the node's processes, including {@code wireguard-go}. */
    public List<ProcessResourceUsage> processUsage() {
        return ProcessResourceUsage.collect(machine);
    }

    /** Returns the runtime of the node's process, as the process list shows it. Waits for a launcher to start it. */
    public NodeRuntime runtime() {
        // In a container, the first process is only the parent of the node.
        String script = "if [ $1 = 1 ]; then cat /proc/[0-9]*/comm || :; else cat /proc/$1/comm; fi";
        return Await.value(
                "the process of " + this + " to start",
                () -> machine.sh(script, machine.pid())
                        .lines()
                        .flatMap(program -> NodeRuntime.ofProgram(program).stream())
                        .findFirst());
    }

    // The remaining methods delegate to the machine; see there for documentation.

    public ExternalCommandRunner.Result run(String... command) {
        return machine.run(command);
    }

    public ExternalCommandRunner.Result runChecked(String... command) {
        return machine.runChecked(command);
    }

    public Set<Address> unreachable(Collection<Address> targets) {
        return machine.unreachable(targets);
    }

    public boolean reaches(Address... targets) {
        return machine.reaches(targets);
    }

    public boolean isRunning() {
        return machine.isRunning();
    }

    public void setCpuWeight(int weight) {
        machine.setCpuWeight(weight);
    }

    public void kill() {
        machine.kill();
    }

    public void pause() {
        machine.pause();
    }

    public void unpause() {
        machine.unpause();
    }

    public void disconnect() {
        machine.disconnect();
    }

    public void reconnect() {
        machine.reconnect();
    }

    @Override
    public String toString() {
        return name;
    }
}
