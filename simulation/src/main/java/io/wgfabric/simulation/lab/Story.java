package io.wgfabric.simulation.lab;

import io.wgfabric.api.Role;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JoinToken;
import io.wgfabric.simulation.cluster.MeshReachability;
import io.wgfabric.simulation.cluster.NodeStartupException;
import io.wgfabric.simulation.machine.Flow;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.Machine;
import io.wgfabric.simulation.machine.PingCount;
import io.wgfabric.simulation.machine.Times;
import io.wgfabric.simulation.netns.LabHost;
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
 * The four scenarios that must pass, told of one fabric one after another, on any kind of machine that has tunnels. A
 * check that fails is noted and the story goes on; a step that cannot be done is a {@link LabException}.
 */
public final class Story {
    /** The time without a handshake after which WireGuard gives a session up. */
    private static final long RECENT_SECONDS = 180;

    /** The weight of a node whose packets are counted, the same as a manager's. */
    private static final int WEIGHT = 16;

    /** The fewest managers of which one may be away; with fewer, nothing is decided then. */
    private static final int SURVIVE_ONE = 3;

    private final FabricCluster fabric;
    private final Console console;
    private final Report report;
    private final Map<FabricNode, Duration> joinedIn = new HashMap<>();
    private final Map<Role, JoinToken> tokens = new EnumMap<>(Role.class);
    private @Nullable FabricNode killed;

    /** Tells the story on standard output, of a cluster that has no node yet. */
    public Story(FabricCluster fabric) {
        this(fabric, new Console(System.out, false, false), new Report());
    }

    Story(FabricCluster fabric, Console console, Report report) {
        this.fabric = fabric;
        this.console = console;
        this.report = report;
    }

    /** Returns a line for each check that has failed so far. */
    public List<String> failures() {
        return report.checks().stream()
                .filter(check -> !check.passed())
                .map(check -> check.name() + ": " + check.figure())
                .toList();
    }

    private void step(String title, Supplier<String> work) {
        report.step(console, title, work);
    }

    private JoinToken token(Role role) {
        return Objects.requireNonNull(tokens.get(role), "the first scenario comes first");
    }

    /** Founds the cluster, and lets managers and at least two peers join with tokens. */
    public void tokenedJoins(int managers, int peers) {
        step(
                "1 bootstrap the first manager",
                () -> addManager(null) + " serves at " + fabric.manager().address());
        step("2 create join tokens", () -> {
            tokens.put(Role.MGMT, fabric.createToken(Role.MGMT, managers));
            tokens.put(Role.PEER, fabric.createToken(Role.PEER, peers));
            return "one for managers, one for " + peers + " peers";
        });
        if (managers > 1) {
            step(
                    "3 managers join, one after another",
                    () -> Stream.generate(() -> addManager(token(Role.MGMT)))
                            .limit(managers - 1)
                            .map(node -> node + " " + Times.text(joinedIn.getOrDefault(node, Duration.ZERO)))
                            .collect(Collectors.joining(", ")));
        }
        step("4 peers join", () -> timed(fabric.addPeers(peers, token(Role.PEER))));
        step("  tokens admit nobody else", () -> {
            refuse("a used-up token", token(Role.PEER), "has no uses left");
            refuse("a manager's token as a peer", token(Role.MGMT), "role");
            JsonNode listed = fabric.runCliJson("token", "list");
            List<Integer> used = List.of(used(listed, token(Role.MGMT)), used(listed, token(Role.PEER)));
            return report.check(
                    "each join takes one use",
                    used.equals(List.of(managers - 1, peers)) && areMembers(fabric.manager()),
                    "uses " + used);
        });
        pairs("all pairs");
        step("  wg show", this::handshakes);
    }

    private FabricNode addManager(@Nullable JoinToken token) {
        long start = System.nanoTime();
        FabricNode manager = fabric.addManager(token);
        joinedIn.put(manager, Times.since(start));
        return manager;
    }

    private String timed(List<FabricNode> peers) {
        peers.forEach(peer -> joinedIn.put(peer, peer.joinTimings().firstPing()));
        List<Duration> times = peers.stream().map(joinedIn::get).toList();
        return "start to first ping: median " + Times.text(Times.median(times)) + ", worst "
                + Times.text(Times.worst(times));
    }

    /** Kills the leader under traffic, lets one more peer join, and starts the killed manager again. */
    public void failover() {
        FabricNode leader = fabric.leader();
        boolean survives = fabric.managers().size() >= SURVIVE_ONE;
        PingCount count = traffic(fabric.peers().get(0), fabric.peers().get(1)).during(() -> {
            step("5 kill -9 of the leader, under traffic", () -> {
                leader.kill();
                killed = leader;
                return leader + " was the leader";
            });
            if (survives) {
                joinAnother();
                pairs("all pairs after the kill");
            }
        });
        step(
                "  traffic since before the kill",
                () -> report.check("tunnels across the kill of the leader", count.lost() == 0, count.toString()));
        step(
                "  the killed manager comes back",
                () -> leader + " serves again after " + Times.text(Times.of(leader::restart)));
        if (!survives) {
            joinAnother();
        }
        step(
                "  it catches up",
                () -> report.check("all managers hold the same state", true, fabric.awaitConsistentState()));
        pairs("all pairs after the return");
    }

    private void joinAnother() {
        step("  a new token", () -> {
            Duration took = Times.of(() -> tokens.put(Role.PEER, fabric.createToken(Role.PEER, 2)));
            return report.check("a manager decides after the kill", true, Times.text(took) + " at " + fabric.manager());
        });
        step(
                "  another peer joins",
                () -> report.check("a peer joins after the kill", true, timed(fabric.addPeers(1, token(Role.PEER)))));
    }

    /** Adds peers until there are this many. */
    public void scaleOut(int peers) {
        step("  more peers join", () -> {
            String times = timed(fabric.addPeers(peers - fabric.peers().size()));
            return report.check(
                    "all nodes run",
                    fabric.runningNodes().size() == fabric.managers().size() + peers,
                    times);
        });
        pairs("all pairs of " + peers + " peers");
    }

    /** Rotates a peer's keys under traffic, and revokes the token of the failover, which has a use left. */
    public void rotationAndRevoke() {
        FabricNode peer = fabric.peers().get(0);
        step("6 key rotation of " + peer + ", under traffic", () -> {
            Set<String> before = fabric.publicKeys(peer);
            PingCount count = traffic(peer, fabric.peers().get(1)).during(() -> fabric.rotateKeys(peer));
            String shown = peer.runChecked("wg", "show", "all", "public-key").out();
            boolean turned = fabric.publicKeys(peer).stream().allMatch(shown::contains)
                    && before.stream().noneMatch(shown::contains);
            report.check(peer + " has new keys", turned, "both planes, as its interfaces show them");
            return report.check("key rotation of " + peer + " under traffic", count.lost() == 0, count + " both ways");
        });
        JoinToken token = token(Role.PEER);
        step("7 operations at a follower", () -> operate(token));
        step("  join with a revoked token", () -> {
            String said = refuse("the revoked token", token, "was revoked");
            report.check(
                    "the refused join changes nothing",
                    used(fabric.runCliJson("token", "list"), token) == 1 && areMembers(fabric.manager()),
                    "uses and members");
            return said;
        });
        pairs("all pairs in the end");
    }

    /** Checks that a manager which does not lead answers and decides, and revokes a token there. */
    private String operate(JoinToken token) {
        FabricNode leader = fabric.leader();
        FabricNode at = fabric.managers().stream()
                .filter(node -> node != leader)
                .findFirst()
                .orElse(leader);
        boolean itself =
                at.runCliJson("status").at("/manager/name").asString("").equals(at.name());
        JoinToken made = JoinToken.of(at.runCliJson("token", "create", "--role", "peer"));
        JsonNode revoked = at.runCliJson("token", "revoke", token.id());
        JsonNode listed = at.runCliJson("token", "list");
        List<String> states = Stream.of(row(listed, made), revoked, row(listed, token))
                .map(row -> row.path("state").asString(""))
                .toList();
        return report.check(
                "status, token create, list, revoke and node list at a follower",
                itself && states.equals(List.of("valid", "revoked", "revoked")) && areMembers(at),
                at + (at == leader ? " leads, it is alone" : " follows"));
    }

    /** Lets a machine try to join: it must get one line and exit status 1, and keep nothing. */
    private String refuse(String with, JoinToken token, String reason) {
        String name = "a join with " + with + " is refused";
        try {
            return report.check(name, false, fabric.addPeer(token, List.of()) + " was admitted");
        } catch (NodeStartupException e) {
            Machine machine = e.node().machine();
            String said = String.join(" / ", e.node().tailOutput(2));
            if (machine instanceof LabHost host) {
                report.check(
                        "the refused machine keeps nothing",
                        host.interfaces().size() == 2 && !Files.exists(host.data()),
                        "interfaces and folder of " + host);
            }
            return report.check(
                    name, machine.awaitEnd() == 1 && e.node().tailOutput(2).size() == 1 && said.contains(reason), said);
        }
    }

    private static JsonNode row(JsonNode listed, JoinToken token) {
        return listed.valueStream()
                .filter(row -> row.path("id").asString("").equals(token.id()))
                .findFirst()
                .orElseThrow(() -> new LabException("the list of tokens lacks " + token.id()));
    }

    private static int used(JsonNode listed, JoinToken token) {
        return row(listed, token).path("used").asInt(-1);
    }

    /** Returns whether a manager lists the nodes of the cluster, and no other. */
    private boolean areMembers(FabricNode manager) {
        return states(manager)
                .keySet()
                .equals(fabric.nodes().stream().map(FabricNode::name).collect(Collectors.toSet()));
    }

    private static Map<String, String> states(FabricNode manager) {
        return manager.runCliJson("node", "list")
                .valueStream()
                .collect(Collectors.toMap(
                        row -> row.path("name").asString(),
                        row -> row.path("status").asString()));
    }

    /** Starts echo requests both ways. A delay shall be the fabric's, not that of a machine with a hundred nodes. */
    public static Flow traffic(FabricNode one, FabricNode other) {
        one.setCpuWeight(WEIGHT);
        other.setCpuWeight(WEIGHT);
        return one.startPing(other.v4()).and(other.startPing(one.v4()));
    }

    private void pairs(String name) {
        step("  every node pings every other", () -> {
            MeshReachability mesh = fabric.awaitMesh();
            report.check(
                    "unique IPv4 and IPv6 addresses",
                    mesh.hasUniqueAddresses(),
                    "on the interfaces of " + mesh.nodes().size() + " nodes");
            return report.check(name, mesh.isComplete(), mesh.toString());
        });
    }

    /** Checks that {@code wg show} on each node lists all others with a handshake that is not old. */
    private String handshakes() {
        Collection<List<Long>> ages = fabric.mapNodes(node -> handshakeAges(
                        node.runChecked("wg", "show", "all", "latest-handshakes")
                                .out(),
                        Instant.now()))
                .values();
        long fewest = ages.stream()
                .mapToLong(
                        own -> own.stream().filter(age -> age <= RECENT_SECONDS).count())
                .min()
                .orElse(0);
        return report.check("wg show: recent handshakes", fewest >= ages.size() - 1, fewest + " peers on each node");
    }

    /**
     * Returns the seconds since the handshake with each peer that had one; a peer on two interfaces counts with each.
     */
    static List<Long> handshakeAges(String latestHandshakes, Instant now) {
        return latestHandshakes
                .lines()
                .map(line -> line.split("\t", -1))
                .filter(fields -> fields.length == 3 && !fields[2].equals("0"))
                .map(fields -> Math.max(0, now.getEpochSecond() - Long.parseLong(fields[2])))
                .toList();
    }

    /** Returns the nodes for the summary; the last column is what the fabric itself says of them. */
    List<Report.NodeRow> rows() {
        Map<String, String> states = states(fabric.manager());
        FabricNode leader = fabric.leader();
        return fabric.runningNodes().stream()
                .map(node -> new Report.NodeRow(
                        node.name(),
                        node.isManager(),
                        node.overlayAddresses(),
                        Optional.ofNullable(joinedIn.get(node)),
                        states.get(node.name())
                                + (node == killed ? ", was killed" : "")
                                + (node == leader ? ", leader" : "")))
                .toList();
    }
}
