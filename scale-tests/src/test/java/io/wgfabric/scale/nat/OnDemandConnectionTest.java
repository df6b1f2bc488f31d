package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.PublicKey;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ParallelTaskRunner;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import io.wgfabric.simulation.internal.netns.NatRouter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Verifies that an idle pair sends nothing, and that its first packet arrives whatever happened while it was idle. The
 * cluster has two public peers, two behind NATs, and one behind a symmetric NAT, so each round wakes 10 pairs.
 * {@code -Dondemand.rounds=N} sets the number of rounds.
 */
@Tag("connections")
final class OnDemandConnectionTest extends NamespaceTestBase {
    private static final int ROUNDS = Integer.getInteger("ondemand.rounds", 18);

    /** Long enough for every periodic task of an agent to run. */
    private static final Duration OBSERVATION_PERIOD = Duration.ofSeconds(30);

    /** WireGuard's Rekey-Timeout, which both ends wait for if their handshakes collide. */
    private static final Duration HANDSHAKE_RETRY = Duration.ofSeconds(5);

    private static final Pattern ROUND_TRIP = Pattern.compile("time=([0-9.]+) ms");

    private final NodeDriver a = addPeer("a");
    private final NodeDriver b = addPeer("b");
    private final NodeDriver home = cluster.addPeer(addHostBehindNat("home", NatRouter.Mapping.INDEPENDENT));
    private final NodeDriver office = cluster.addPeer(addHostBehindNat("office", NatRouter.Mapping.INDEPENDENT));
    private final NodeDriver mobile = cluster.addPeer(addHostBehindNat("mobile", NatRouter.Mapping.DEPENDENT));
    private final List<NodeDriver> peers = List.of(a, b, home, office, mobile);
    private final List<String> managerIds = cluster.managers().stream()
            .map(manager -> cluster.restClient()
                    .sendWithRetry("GET", "/v1/nodes/" + manager, null)
                    .path("id")
                    .asString())
            .toList();

    private record Trial(NodeDriver from, NodeDriver to) {}

    OnDemandConnectionTest() {
        super(2, "while idle", "first packets", "lost", "median", "slowest");
        Stream.of(home, office, mobile).forEach(this::awaitNatDetected);
    }

    /** Managers do not count, because an agent keeps trying the overlay address of one that is down. */
    private long activePeers(NodeDriver node) {
        return node.activeConnections().keySet().stream()
                .filter(id -> !managerIds.contains(id))
                .count();
    }

    private void awaitIdle() {
        await("all pairs to go idle", () -> cluster.peers().stream().allMatch(peer -> activePeers(peer) == 0));
    }

    /** An agent reports a connection with a delay, during which the pair would still seem idle. */
    private void awaitActive(List<NodeDriver> nodes) {
        await(
                "the agents to report their connections",
                () -> nodes.stream().allMatch(node -> activePeers(node) >= nodes.size() - 1));
    }

    private static List<Trial> allPairs(List<NodeDriver> nodes, boolean reversed) {
        List<Trial> trials = new ArrayList<>();
        for (int i = 0; i < nodes.size(); i++) {
            for (NodeDriver other : nodes.subList(i + 1, nodes.size())) {
                trials.add(reversed ? new Trial(other, nodes.get(i)) : new Trial(nodes.get(i), other));
            }
        }
        return trials;
    }

    /** Sends exactly one packet for each trial, all at once, and requires a reply to each. Returns the slowest. */
    private Duration wake(String scenario, List<Trial> trials) {
        Map<Trial, Optional<Duration>> results = ParallelTaskRunner.map(trials, trials.size(), trial -> {
            Matcher reply = ROUND_TRIP.matcher(trial.from()
                    .run("ping", "-c1", "-W20", trial.to().v4().toString())
                    .out());
            return reply.find()
                    ? Optional.of(Duration.ofNanos((long) (Double.parseDouble(reply.group(1)) * 1e6)))
                    : Optional.empty();
        });
        List<Duration> times =
                results.values().stream().flatMap(Optional::stream).toList();
        List<Trial> lost = trials.stream()
                .filter(trial -> Objects.requireNonNull(results.get(trial)).isEmpty())
                .toList();
        assertEquals(List.of(), lost, "first packets lost after: " + scenario);
        table.addRow(scenario, trials.size(), lost.size(), Durations.median(times), Durations.max(times));
        return Durations.max(times);
    }

    @Test
    @Order(1)
    void idlePairSendsNothingBeforeAndAfterTraffic() {
        a.host().nft("""
                table inet lab-pair {
                    chain out { type filter hook postrouting priority 400; ip daddr %1$s counter; }
                    chain in { type filter hook prerouting priority -400; ip saddr %1$s counter; }
                }
                """.formatted(b.address()));
        assertFalse(Await.poll(OBSERVATION_PERIOD, () -> a.host().countedPackets("lab-pair") > 0));

        wake("nothing", List.of(new Trial(a, b)));
        await(
                "a direct path",
                () -> a.isDirect(b) && b.isDirect(a) && !a.activeConnections().isEmpty());
        awaitIdle();

        long packets = a.host().countedPackets("lab-pair");
        assertTrue(packets > 0, "the counter must see the pair's traffic");
        assertFalse(Await.poll(OBSERVATION_PERIOD, () -> a.host().countedPackets("lab-pair") > packets));
    }

    /** No pair but the first has a session yet, so both ends start a handshake. */
    @Test
    @Order(2)
    void simultaneousFirstPacketsArrive() {
        List<Trial> bothWays = Stream.concat(allPairs(peers, false).stream(), allPairs(peers, true).stream())
                .toList();
        Duration slowest = wake("both ends send at once", bothWays);
        assertTrue(slowest.compareTo(HANDSHAKE_RETRY) < 0, "a handshake was repeated: " + slowest);
        awaitActive(peers);
    }

    @Test
    @Order(3)
    void idlePairsWakeAfterRestarts() {
        for (int round = 0; round < ROUNDS; round++) {
            awaitIdle();
            NodeDriver node = peers.get(round % peers.size());
            String scenario = switch (round % 3) {
                case 0 -> "nothing";
                case 1 -> restartAgent(node);
                default -> reboot(node);
            };
            wake(scenario, allPairs(peers, round % 2 == 1));
            awaitActive(peers);
        }
    }

    private String restartAgent(NodeDriver node) {
        node.kill();
        relaunch(node);
        return "kill -9 of the agent on " + node;
    }

    /** The other ends still have their sessions, which this node loses. */
    private String reboot(NodeDriver node) {
        node.kill();
        node.runChecked("ip", "link", "delete", NodeDriver.INTERFACE);
        relaunch(node);
        await("the sessions of " + node + " to be renewed", () -> {
            String handshakes = node.run("wg", "show", NodeDriver.INTERFACE, "latest-handshakes")
                    .out();
            return peers.stream().noneMatch(peer -> handshakes.contains(peer.publicKey() + "\t0"));
        });
        awaitIdle();
        return "a reboot of " + node;
    }

    private void relaunch(NodeDriver node) {
        List<Integer> oldPorts = node.agentPorts();
        node.restart();
        await("the new agent to configure WireGuard", () -> !node.agentPorts().equals(oldPorts));
    }

    @Test
    @Order(4)
    void idlePairWakesWhileOneAgentIsStopped() {
        awaitIdle();
        b.local().process().destroy();
        b.machine().awaitExit();
        wake("a stop of the receiver's agent", List.of(new Trial(a, b)));
        wake("a stop of the sender's agent", List.of(new Trial(b, cluster.manager())));
        relaunch(b);
    }

    @Test
    @Order(5)
    void tunnelToManagerGoesIdleAfterApiOutage() {
        a.host().nft("""
                table inet lab-api {
                    chain out { type filter hook output priority 0; oifname eth0 tcp dport 7443 reject with tcp reset; }
                }
                """);
        a.kill();
        relaunch(a);
        assertTrue(receivesNetmapUpdate(List.of(a)));
        await("a tunnel to a manager", () -> managerIds.stream().anyMatch(a.activeConnections()::containsKey));

        a.host().nft("delete table inet lab-api");
        // The manager closes the unused connection after its idle timeout, which wakes the tunnel one last time.
        Await.until(
                "the connections through the overlay to close",
                Duration.ofMinutes(3),
                () -> a.runChecked("ss", "-Htn", "src", a.v4().toString()).out().isBlank());
        Await.until(
                "the tunnel to stay idle",
                Duration.ofMinutes(2),
                () -> !Await.poll(
                        OBSERVATION_PERIOD, () -> !a.activeConnections().isEmpty()));
    }

    @Test
    @Order(6)
    void keyRotationWakesNoIdlePair() {
        awaitIdle();
        // Peers are configured in the order of their keys, so all others follow this one.
        NodeDriver active = Stream.of(b, home, office, mobile)
                .min(Comparator.comparing(peer -> PublicKey.parse(peer.publicKey())))
                .orElseThrow();
        try (ContinuousPing pings = a.startPing(active.v4(), Duration.ofMillis(200))) {
            pings.awaitReplies(5);
            cluster.rotateKeys(a);
            List<String> contacted = a.runChecked("wg", "show", NodeDriver.INTERFACE, "transfer")
                    .out()
                    .lines()
                    .filter(line -> !line.endsWith("\t0"))
                    .map(line -> line.substring(0, line.indexOf('\t')))
                    .toList();
            assertEquals(List.of(active.publicKey()), contacted);
        }
    }

    @Test
    @Order(7)
    void directPairsWakeWithAllManagersDown() {
        NamespaceTestHost host = addHost("firewalled");
        host.nft(
                "table inet guard { chain in { type filter hook input priority 0; iifname eth0 ct state new drop; }; }");
        NodeDriver firewalled = cluster.addPeer(host);
        NodeDriver newcomer = cluster.addPeer(addHostBehindNat("new", NatRouter.Mapping.INDEPENDENT));
        awaitNatDetected(newcomer);
        assertTrue(receivesNetmapUpdate(cluster.peers()));
        awaitIdle();
        // Start from NATs that have forgotten every pair.
        nats().forEach(NatRouter::forgetConnections);
        cluster.managers().forEach(manager -> manager.host().powerOff());

        List<NodeDriver> direct = List.of(a, b, home, office, newcomer, firewalled);
        await(
                "the peers to notice",
                () -> direct.stream().allMatch(peer -> peer.relayTransports().equals(Set.of("none"))));
        wake("the loss of all managers", allPairs(direct, false));
        awaitActive(direct);
        awaitIdle();
        wake("the loss of all managers", allPairs(direct, true));
    }
}
