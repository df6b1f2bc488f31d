package io.wgfabric.lab;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.simulation.MeshReachability;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.JoinToken;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.cluster.NodeStartupException;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.TestHost;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The test scenarios for the demo cluster. There are four: join, leader failover, scale-out, and key rotation with
 * token revocation. They run in sequence on one cluster, with any engine that supports tunnels. A failed check is
 * recorded and the run continues; a step that cannot complete throws {@link TestClusterException}.
 */
public final class DemoClusterScenarios {
    /** The lifetime of a WireGuard session. */
    private static final long MAX_HANDSHAKE_AGE_SECONDS = 180;

    /** The CPU scheduling weight given to a node while its packet loss is measured. It equals a manager's weight. */
    private static final int CPU_WEIGHT = 16;

    /** The minimum number of managers that retains a quorum when one fails. */
    private static final int MIN_FAULT_TOLERANT_MANAGERS = 3;

    private final ClusterDriver fabric;
    private final DemoClusterConsole console;
    private final DemoClusterReport report;
    private final Map<NodeDriver, Duration> joinTimes = new HashMap<>();
    private final Map<NodeRole, JoinToken> tokens = new EnumMap<>(NodeRole.class);
    private @Nullable NodeDriver killedLeader;

    /** Creates the scenarios for a cluster that has no nodes yet. They print their progress to standard output. */
    public DemoClusterScenarios(ClusterDriver fabric) {
        this(fabric, new DemoClusterConsole(System.out, false, false), new DemoClusterReport());
    }

    DemoClusterScenarios(ClusterDriver fabric, DemoClusterConsole console, DemoClusterReport report) {
        this.fabric = fabric;
        this.console = console;
        this.report = report;
    }

    /** Returns one line for each check that has failed so far. */
    public List<String> failures() {
        return report.checks().stream()
                .filter(check -> !check.passed())
                .map(check -> check.name() + ": " + check.details())
                .toList();
    }

    private void step(String title, Supplier<String> action) {
        report.runStep(console, title, action);
    }

    /** Runs a demo step with a single check. The check passes unless the action throws. */
    private void checkedStep(String title, String checkName, Supplier<String> action) {
        step(title, () -> report.check(checkName, true, action.get()));
    }

    private JoinToken token(NodeRole role) {
        return Objects.requireNonNull(tokens.get(role), "bootstrapAndJoin must run first");
    }

    /** Bootstraps the cluster, then joins the other managers and at least two peers with tokens. */
    public void bootstrapAndJoin(int managers, int peers) {
        step("1. Bootstrap the first manager", () -> {
            NodeDriver manager = addManager(null);
            return manager + " is listening on " + fabric.manager().address();
        });
        step("2. Create join tokens", () -> {
            tokens.put(NodeRole.MGMT, fabric.createToken(NodeRole.MGMT, managers));
            tokens.put(NodeRole.PEER, fabric.createToken(NodeRole.PEER, peers));
            return "one for managers, one for " + peers + " peers";
        });
        if (managers > 1) {
            step(
                    "3. Join the remaining managers",
                    () -> Stream.generate(() -> addManager(token(NodeRole.MGMT)))
                            .limit(managers - 1)
                            .map(node -> node + " " + Durations.format(joinTimes.getOrDefault(node, Duration.ZERO)))
                            .collect(Collectors.joining(", ")));
        }
        step("4. Join the peers", () -> recordJoinTimes(fabric.addPeers(peers, token(NodeRole.PEER))));
        step("   Reject invalid join tokens", () -> {
            expectJoinRejected("an exhausted token", token(NodeRole.PEER), "usage limit");
            expectJoinRejected("a token for the wrong role", token(NodeRole.MGMT), "role");
            JsonNode tokenList = fabric.runCliJson("token", "list");
            List<Integer> useCounts =
                    List.of(useCount(tokenList, token(NodeRole.MGMT)), useCount(tokenList, token(NodeRole.PEER)));
            boolean passed = useCounts.equals(List.of(managers - 1, peers)) && listsAllNodes(fabric.manager());
            report.check(
                    "Each join consumes one token use",
                    passed,
                    "the join tokens admitted " + useCounts.get(0) + " of " + (managers - 1) + " managers and "
                            + useCounts.get(1) + " of " + peers + " peers");
            return "one used up, one for the wrong role";
        });
        checkFullMesh("Full mesh after the joins");
        step("   Check WireGuard handshakes", this::checkHandshakes);
    }

    private NodeDriver addManager(@Nullable JoinToken token) {
        long start = System.nanoTime();
        NodeDriver manager = fabric.addManager(token);
        joinTimes.put(manager, Durations.since(start));
        return manager;
    }

    private String recordJoinTimes(List<NodeDriver> peers) {
        peers.forEach(peer -> joinTimes.put(peer, peer.joinTimings().firstPing()));
        List<Duration> times = peers.stream().map(joinTimes::get).toList();
        return "first ping: median " + Durations.format(Durations.median(times)) + ", max "
                + Durations.format(Durations.max(times));
    }

    /**
     * Demonstrates leader failover. Kills the leader under traffic, joins another peer, and restarts the killed
     * manager.
     */
    public void failover() {
        NodeDriver leader = fabric.leader();
        boolean keepsQuorum = fabric.managers().size() >= MIN_FAULT_TOLERANT_MANAGERS;
        PingStats pingStats = startTraffic(fabric.peers().get(0), fabric.peers().get(1))
                .measureDuring(() -> {
                    step("5. Kill the leader under traffic", () -> {
                        leader.kill();
                        killedLeader = leader;
                        return "sent SIGKILL to leader " + leader;
                    });
                    if (keepsQuorum) {
                        joinAfterFailover();
                        checkFullMesh("Full mesh after the leader is killed");
                    }
                });
        step(
                "   Measure packet loss during failover",
                () -> report.check(
                        "No packet loss during leader failover", pingStats.lost() == 0, pingStats.toString()));
        step("   Restart the killed manager", () -> {
            leader.restart();
            return leader + " is ready";
        });
        if (!keepsQuorum) {
            joinAfterFailover();
        }
        checkedStep(
                "   Wait for the manager to catch up",
                "All managers have the same state",
                fabric::awaitConsistentState);
        checkFullMesh("Full mesh after the manager restarts");
    }

    private void joinAfterFailover() {
        checkedStep("   Create another join token", "Cluster accepts writes after failover", () -> {
            tokens.put(NodeRole.PEER, fabric.createToken(NodeRole.PEER, 2));
            return "the cluster accepts writes";
        });
        checkedStep(
                "   Join another peer",
                "New peer joins after failover",
                () -> recordJoinTimes(fabric.addPeers(1, token(NodeRole.PEER))));
    }

    /** Adds peers until the cluster has the given number. */
    public void scaleOut(int peers) {
        step("   Join more peers", () -> {
            int missing = peers - fabric.peers().size();
            String times = recordJoinTimes(fabric.addPeers(missing));
            boolean allRunning =
                    fabric.runningNodes().size() == fabric.managers().size() + peers;
            return report.check("All nodes are running", allRunning, times);
        });
        checkFullMesh("Full mesh with " + peers + " peers");
    }

    /**
     * Demonstrates key rotation and token revocation. A peer's keys are rotated under traffic, then a join token with
     * one use left is revoked.
     */
    public void rotateKeysAndRevokeToken() {
        NodeDriver peer = fabric.peers().get(0);
        step("6. Rotate keys of " + peer + " under traffic", () -> {
            Set<String> oldKeys = fabric.publicKeys(peer);
            PingStats pingStats =
                    startTraffic(peer, fabric.peers().get(1)).measureDuring(() -> fabric.rotateKeys(peer));
            String interfaceKeys =
                    peer.runChecked("wg", "show", "all", "public-key").out();
            boolean rotated = fabric.publicKeys(peer).stream().allMatch(interfaceKeys::contains)
                    && oldKeys.stream().noneMatch(interfaceKeys::contains);
            report.check(
                    "Peer " + peer + " uses its new keys",
                    rotated,
                    "expected 'wg show' to list the new public keys and none of the old ones");
            String details = pingStats + " (both directions)";
            return report.check("No packet loss during key rotation of " + peer, pingStats.lost() == 0, details);
        });
        JoinToken token = token(NodeRole.PEER);
        step("7. Run CLI commands on a follower", () -> checkFollowerOperations(token));
        step("   Reject a revoked token", () -> {
            expectJoinRejected("a revoked token", token, "was revoked");
            int uses = useCount(fabric.runCliJson("token", "list"), token);
            boolean unchanged = uses == 1 && listsAllNodes(fabric.manager());
            report.check(
                    "A rejected join does not change the cluster state",
                    unchanged,
                    "expected the token's use count and the node list to be unchanged");
            return "the join was refused and changed nothing";
        });
        checkFullMesh("Full mesh after all scenarios");
    }

    /** Checks that a Raft follower serves reads and writes. One of the writes revokes the given token. */
    private String checkFollowerOperations(JoinToken token) {
        NodeDriver leader = fabric.leader();
        NodeDriver follower = fabric.managers().stream()
                .filter(node -> node != leader)
                .findFirst()
                .orElse(leader);
        boolean servedLocally =
                follower.runCliJson("status").at("/manager/name").asString("").equals(follower.name());
        JoinToken created = JoinToken.of(follower.runCliJson("token", "create", "--role", "peer"));
        JsonNode revoked = follower.runCliJson("token", "revoke", token.id());
        JsonNode tokenList = follower.runCliJson("token", "list");
        List<String> states = Stream.of(findToken(tokenList, created), revoked, findToken(tokenList, token))
                .map(row -> row.path("state").asString(""))
                .toList();
        return report.check(
                "CLI commands work on a manager that is not the leader",
                servedLocally && states.equals(List.of("valid", "revoked", "revoked")) && listsAllNodes(follower),
                follower + (follower == leader ? " is the only manager" : " is a follower"));
    }

    /**
     * Checks that a join is rejected cleanly. Expects one line of output, exit status 1 and nothing left on the
     * machine.
     */
    private void expectJoinRejected(String description, JoinToken token, String reason) {
        String name = "A join with " + description + " must be rejected";
        try {
            NodeDriver joined = fabric.attemptJoin(token);
            report.check(name, false, "Expected the join to be rejected, but " + joined + " joined the cluster");
        } catch (NodeStartupException e) {
            TestHost machine = e.node().machine();
            String output = String.join(" / ", e.node().tailOutput(2));
            if (machine instanceof NamespaceTestHost host) {
                boolean clean = host.interfaces().size() == 2 && !Files.exists(host.dataDirectory());
                String details = "expected no leftover network interface or data directory on " + host;
                report.check("A failed join leaves no network interface or data directory behind", clean, details);
            }
            boolean passed = machine.awaitExit() == 1 && e.node().tailOutput(2).size() == 1 && output.contains(reason);
            report.check(name, passed, output);
        }
    }

    private static JsonNode findToken(JsonNode tokenList, JoinToken token) {
        return tokenList
                .valueStream()
                .filter(row -> row.path("id").asString("").equals(token.id()))
                .findFirst()
                .orElseThrow(() -> new TestClusterException("token " + token.id() + " not found in the token list"));
    }

    private static int useCount(JsonNode tokenList, JoinToken token) {
        return findToken(tokenList, token).path("used").asInt(-1);
    }

    private boolean listsAllNodes(NodeDriver manager) {
        Set<String> names = fabric.nodes().stream().map(NodeDriver::name).collect(Collectors.toSet());
        return nodeStatuses(manager).keySet().equals(names);
    }

    private static Map<String, String> nodeStatuses(NodeDriver manager) {
        return manager.runCliJson("node", "list")
                .valueStream()
                .collect(Collectors.toMap(
                        row -> row.path("name").asString(),
                        row -> row.path("status").asString()));
    }

    /**
     * Starts pings in both directions between two nodes. Raises their CPU weight so that a busy host does not delay the
     * pings.
     */
    public static ContinuousPing startTraffic(NodeDriver first, NodeDriver second) {
        first.setCpuWeight(CPU_WEIGHT);
        second.setCpuWeight(CPU_WEIGHT);
        return first.startPing(second.v4()).and(second.startPing(first.v4()));
    }

    private void checkFullMesh(String checkName) {
        step("   Ping between all nodes", () -> {
            MeshReachability mesh = fabric.awaitMesh();
            String details =
                    "checked the interface addresses of " + mesh.nodes().size() + " nodes";
            report.check("IPv4 and IPv6 addresses are unique", mesh.hasUniqueAddresses(), details);
            report.check(checkName, mesh.isComplete(), mesh.toString());
            return mesh.nodes().size() + " nodes, over IPv4 and IPv6";
        });
    }

    /** Checks that {@code wg show} on each node reports a recent handshake with every other node. */
    private String checkHandshakes() {
        Collection<List<Long>> ages =
                fabric.mapNodes(DemoClusterScenarios::readHandshakeAges).values();
        long minRecent = ages.stream()
                .mapToLong(nodeAges -> nodeAges.stream()
                        .filter(age -> age <= MAX_HANDSHAKE_AGE_SECONDS)
                        .count())
                .min()
                .orElse(0);
        boolean passed = minRecent >= ages.size() - 1;
        String details = "every node has " + minRecent + " recent handshakes";
        return report.check("All WireGuard handshakes are recent", passed, details);
    }

    private static List<Long> readHandshakeAges(NodeDriver node) {
        return handshakeAges(
                node.runChecked("wg", "show", "all", "latest-handshakes").out(), Instant.now());
    }

    /** Returns the age in seconds of each completed handshake. A peer on two interfaces is counted twice. */
    static List<Long> handshakeAges(String latestHandshakes, Instant now) {
        return latestHandshakes
                .lines()
                .map(line -> line.split("\t", -1))
                .filter(fields -> fields.length == 3 && !fields[2].equals("0"))
                .map(fields -> Math.max(0, now.getEpochSecond() - Long.parseLong(fields[2])))
                .toList();
    }

    /** Returns the rows of the node table, with each node's status as reported by the cluster. */
    List<DemoClusterReport.NodeRow> nodeRows() {
        Map<String, String> states = nodeStatuses(fabric.manager());
        NodeDriver leader = fabric.leader();
        return fabric.runningNodes().stream()
                .map(node -> new DemoClusterReport.NodeRow(
                        node.name(),
                        node.isManager(),
                        node.overlayAddresses(),
                        Optional.ofNullable(joinTimes.get(node)),
                        states.get(node.name())
                                + (node == killedLeader ? ", restarted" : "")
                                + (node == leader ? ", leader" : "")))
                .toList();
    }
}
