package io.wgfabric.agent.internal.paths;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.protocol.internal.relay.StunMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs both ends of a tunnel on a simulated clock, with seeded delays. */
class PeerConnectionSimulationTest {
    private static final int SEEDS = 300;

    enum Network {
        OPEN,
        TWO_NATS,
        RELAY_ONLY,
        ONE_WAY
    }

    private static SimulatedTunnel tunnel(Network network, int seed) {
        Random random = new Random(seed);
        SimulatedTunnel tunnel = new SimulatedTunnel(seed);
        tunnel.directDelay = random.nextInt(80);
        tunnel.relayDelay = 1L + random.nextInt(120);
        tunnel.a.isBehindNat = network == Network.TWO_NATS;
        tunnel.b.isBehindNat = network == Network.TWO_NATS;
        tunnel.a.acceptsDirect = network != Network.RELAY_ONLY && network != Network.ONE_WAY;
        tunnel.b.acceptsDirect = network != Network.RELAY_ONLY;
        tunnel.run(random.nextInt(5_000));
        return tunnel;
    }

    /** Sends packets from {@code a} at a fixed interval, and a packet back for each. */
    private static void stream(SimulatedTunnel tunnel, long intervalMillis, long durationMillis) {
        for (long elapsed = 0; elapsed < durationMillis; elapsed += intervalMillis) {
            tunnel.a.send();
            tunnel.b.send();
            tunnel.run(intervalMillis);
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("extended")
    void simultaneousFirstPacketsDoNotCollide(Network network) {
        for (int seed = 0; seed < SEEDS; seed++) {
            SimulatedTunnel tunnel = tunnel(network, seed);
            long skew = new Random(seed).nextInt(1 + seed % 3 * 150);
            tunnel.after(seed % 2 == 0 ? skew : 0, tunnel.a::send);
            tunnel.after(seed % 2 == 0 ? 0 : skew, tunnel.b::send);
            tunnel.run(2_000);

            assertEquals(Set.of(1), tunnel.a.received.keySet(), "seed " + seed);
            assertEquals(Set.of(1), tunnel.b.received.keySet(), "seed " + seed);
        }
    }

    /** A collision would delay both packets until WireGuard repeats its initiation after 5 s. */
    @Test
    void simultaneousFirstPacketsDoNotCollideOnSaturatedHosts() {
        for (int seed = 0; seed < SEEDS; seed++) {
            SimulatedTunnel tunnel = tunnel(Network.OPEN, seed);
            tunnel.a.roundTrips.record(1_500, tunnel.now());
            tunnel.b.roundTrips.record(1_500, tunnel.now());
            tunnel.maxReadDelay = 1_500;
            tunnel.a.send();
            tunnel.b.send();
            tunnel.run(4_900);

            assertEquals(Set.of(1), tunnel.a.received.keySet(), "seed " + seed);
            assertEquals(Set.of(1), tunnel.b.received.keySet(), "seed " + seed);
        }
    }

    /** WireGuard ignores the initiations of a peer whose clock was set back, so only the other end's can succeed. */
    @Test
    void slowEndStopsWithholdingInitiationsIfItsOwnStayUnanswered() {
        var arbiter = new HandshakeArbiter(NodeId.of(1), NodeId.of(2), () -> 3_000);
        List<Boolean> delivered = new ArrayList<>();
        for (long now = 0; now <= 20_000; now += 5_000) {
            Bytes own = StunMessage.newTransaction();
            arbiter.start(own, now);
            arbiter.acknowledge(own, now);
            delivered.add(arbiter.accept(StunMessage.newTransaction(), now + 1_500));
        }
        assertEquals(List.of(false, false, false, false, true), delivered);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("extended")
    void pairFallsSilentAndWakesAgain(Network network) {
        for (int seed = 0; seed < SEEDS; seed++) {
            SimulatedTunnel tunnel = tunnel(network, seed);
            assertEquals(0, tunnel.packetsSent);
            tunnel.a.send();
            tunnel.run(10_000);
            PathPhase expected =
                    network == Network.OPEN || network == Network.TWO_NATS ? PathPhase.DIRECT : PathPhase.RELAYED;
            assertEquals(List.of(expected, expected), List.of(tunnel.a.phase(), tunnel.b.phase()), "seed " + seed);

            tunnel.run(20_000);
            int packets = tunnel.packetsSent;
            tunnel.run(60_000);
            assertEquals(packets, tunnel.packetsSent, "seed " + seed);

            tunnel.b.send();
            tunnel.run(1_000);
            assertEquals(Set.of(1), tunnel.a.received.keySet(), "seed " + seed);
        }
    }

    /** The two ends go idle at different times, and a packet may come at any moment in between. */
    @ParameterizedTest
    @EnumSource
    @Tag("extended")
    void sporadicPacketsAreNeverLost(Network network) {
        for (int seed = 0; seed < SEEDS / 10; seed++) {
            SimulatedTunnel tunnel = tunnel(network, seed);
            Random random = new Random(seed);
            for (int i = 0; i < 50; i++) {
                (random.nextBoolean() ? tunnel.a : tunnel.b).send();
                tunnel.run(10_000 + random.nextInt(random.nextBoolean() ? 15_000 : 60_000));
            }
            assertEquals(50, tunnel.a.received.size() + tunnel.b.received.size(), "seed " + seed);
        }
    }

    @ParameterizedTest
    @CsvSource({"10,false,2500", "200,false,2500", "1000,false,2500", "10,true,3000", "200,true,3000", "1000,true,3000"
    })
    @Tag("extended")
    void failsOverAtAnyPacketRateAndReturnsWithoutLoss(int intervalMillis, boolean samplesTraffic, int outageMillis) {
        for (int seed = 0; seed < SEEDS / 3; seed++) {
            SimulatedTunnel tunnel = tunnel(Network.OPEN, seed);
            tunnel.samplesTraffic = samplesTraffic;
            stream(tunnel, intervalMillis, 4_000 + seed * 37L);
            tunnel.a.acceptsDirect = seed % 3 == 0;
            tunnel.b.acceptsDirect = seed % 3 == 1;
            stream(tunnel, intervalMillis, outageMillis);
            int first = tunnel.a.send();
            tunnel.b.send();
            stream(tunnel, intervalMillis, 5_000);
            assertEquals(PathPhase.RELAYED, tunnel.a.phase(), "seed " + seed);

            tunnel.a.acceptsDirect = true;
            tunnel.b.acceptsDirect = true;
            stream(tunnel, intervalMillis, 12_000);
            int last = tunnel.a.send();
            tunnel.run(1_000);

            assertEquals(
                    List.of(PathPhase.DIRECT, PathPhase.DIRECT),
                    List.of(tunnel.a.phase(), tunnel.b.phase()),
                    "seed " + seed);
            for (int number = first; number < last; number++) {
                assertTrue(
                        tunnel.a.received.containsKey(number) && tunnel.b.received.containsKey(number), "seed " + seed);
            }
        }
    }

    /** The counters of both ends stand still, because the peer only replies. */
    @ParameterizedTest
    @CsvSource({"0,3", "3000,5", "8000,5"})
    void busyNodeFailsOverIfItsOwnHostRefusesThePackets(int pauseMillis, int maxLost) {
        for (int seed = 0; seed < SEEDS / 10; seed++) {
            SimulatedTunnel tunnel = tunnel(Network.OPEN, seed);
            tunnel.samplesTraffic = true;
            stream(tunnel, 1_000, 30_000);
            tunnel.run(pauseMillis);
            tunnel.a.sendsDirect = false;
            int lost = 0;
            for (int second = 0; second < 20; second++) {
                int number = tunnel.a.send();
                tunnel.run(1_000);
                if (tunnel.b.received.containsKey(number)) {
                    tunnel.b.send();
                } else {
                    lost++;
                }
            }
            assertTrue(lost <= maxLost, lost + " packets lost with seed " + seed);
        }
    }

    /** Each retry would add to the load that delays the responses. */
    @Test
    void slowResponsesCauseNoRetriesOnceTheNodeHasMeasuredThem() {
        assertEquals(packetsToConnect(10), packetsToConnect(700));
    }

    private static int packetsToConnect(int delayMillis) {
        SimulatedTunnel tunnel = tunnel(Network.OPEN, 1);
        tunnel.samplesTraffic = true;
        tunnel.directDelay = delayMillis;
        tunnel.relayDelay = 2L * delayMillis;
        tunnel.a.roundTrips.record(2L * delayMillis, tunnel.now());
        tunnel.b.roundTrips.record(2L * delayMillis, tunnel.now());
        tunnel.a.send();
        for (int i = 0;
                i < 10_000 && !(tunnel.a.phase() == PathPhase.DIRECT && tunnel.b.phase() == PathPhase.DIRECT);
                i++) {
            tunnel.run(1);
        }
        assertEquals(List.of(PathPhase.DIRECT, PathPhase.DIRECT), List.of(tunnel.a.phase(), tunnel.b.phase()));
        return tunnel.packetsSent;
    }

    /** A busy node sends no checks while traffic flows, so the estimate of its path expires. */
    @ParameterizedTest
    @CsvSource({"false, 2400", "true, 3400"})
    void slowPeersDoNotDelayTheFailoverOfAFastOne(boolean isBusy, int outageMillis) {
        SimulatedTunnel tunnel = tunnel(Network.OPEN, 1);
        tunnel.samplesTraffic = isBusy;
        tunnel.directDelay = 1;
        stream(tunnel, 200, 25_000);
        tunnel.a.roundTrips.record(5_000, tunnel.now());
        tunnel.b.roundTrips.record(5_000, tunnel.now());
        tunnel.a.acceptsDirect = false;
        stream(tunnel, 200, outageMillis);
        assertEquals(PathPhase.RELAYED, tunnel.a.phase());
    }

    @Test
    void handshakeCompletesAlthoughTheInitiatorsAgentStalls() {
        SimulatedTunnel tunnel = tunnel(Network.OPEN, 1);
        tunnel.directDelay = 20;
        // The agents exchange their nonces when they first meet.
        tunnel.a.connection.announce();
        tunnel.run(100);
        tunnel.a.send();
        tunnel.run(10);
        tunnel.a.agentRuns = false;

        tunnel.run(200);

        assertEquals(Set.of(1), tunnel.b.received.keySet());
    }

    @Test
    void reachesPeerWhoseAgentIsDown() {
        SimulatedTunnel tunnel = tunnel(Network.OPEN, 1);
        tunnel.b.agentRuns = false;
        tunnel.a.send();
        tunnel.run(1_500);
        assertEquals(Set.of(1), tunnel.b.received.keySet());

        stream(tunnel, 1_000, 60_000);
        assertEquals(PathPhase.DIRECT, tunnel.a.phase());
        assertEquals(61, tunnel.b.received.size());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5, 100})
    void oneWayStreamToIdlePeerWithoutAgentLosesNothing(int intervalMillis) {
        SimulatedTunnel tunnel = tunnel(Network.OPEN, 1);
        int sent = tunnel.a.send();
        tunnel.run(30_000);
        assertEquals(PathPhase.IDLE, tunnel.a.phase());
        tunnel.b.agentRuns = false;

        for (int elapsed = 0; elapsed < 2_000; elapsed += intervalMillis) {
            sent = tunnel.a.send();
            tunnel.run(intervalMillis);
        }
        tunnel.run(100);

        assertEquals(sent, tunnel.b.received.size());
    }

    @Test
    void reportsUnreachablePeerAndConnectsOnceItIsBack() {
        SimulatedTunnel tunnel = tunnel(Network.RELAY_ONLY, 1);
        tunnel.relayWorks = false;
        tunnel.a.send();
        tunnel.run(10_000);
        assertEquals(PathPhase.UNREACHABLE, tunnel.a.phase());

        tunnel.relayWorks = true;
        tunnel.run(6_000);
        assertEquals(Set.of(1), tunnel.b.received.keySet());
    }

    @Test
    void ignoresCheckSignedWithAnotherKey() {
        SimulatedTunnel tunnel = tunnel(Network.OPEN, 1);
        var check = new ConnectivityCheck(
                StunMessage.REQUEST,
                StunMessage.newTransaction(),
                ReplayGuard.Sequence.NONE,
                ReplayGuard.Sequence.NONE,
                ConnectivityCheck.Purpose.FAILOVER,
                null);
        StunMessage forged = StunMessage.parse(check.encode(NodeId.of(2), NodeId.of(1), Bytes.sha256()))
                .orElseThrow();
        List<byte[]> responses = new ArrayList<>();

        tunnel.a.connection.onStunMessage(
                forged, new NetworkPath.Relayed(NodeId.of(9)), (response, isFresh) -> responses.add(response));

        assertEquals(List.of(), responses);
        assertEquals(PathPhase.IDLE, tunnel.a.phase());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replayedChecksChangeNothing(boolean receiverRestarts) {
        SimulatedTunnel tunnel = tunnel(Network.OPEN, 1);
        stream(tunnel, 200, 3_000);
        tunnel.a.acceptsDirect = false;
        stream(tunnel, 200, 5_000);
        tunnel.a.acceptsDirect = true;
        stream(tunnel, 200, 15_000);
        tunnel.run(60_000);
        int packets = tunnel.packetsSent;

        for (var sender : List.of(tunnel.a, tunnel.b)) {
            var receiver = sender.equals(tunnel.a) ? tunnel.b : tunnel.a;
            if (receiverRestarts) {
                receiver.restartAgent();
            }
            PathState before = receiver.connection.state();
            assertTrue(sender.sentChecks.size() > 10);
            for (StunMessage recorded : List.copyOf(sender.sentChecks)) {
                receiver.connection.onStunMessage(
                        recorded, new NetworkPath.Relayed(NodeId.of(9)), (response, isFresh) -> assertFalse(isFresh));
            }
            assertEquals(before, receiver.connection.state());
        }
        assertEquals(packets, tunnel.packetsSent);
    }

    @ParameterizedTest
    @EnumSource
    void connectsAfterEitherAgentRestarts(Network network) {
        for (int seed = 0; seed < SEEDS / 10; seed++) {
            SimulatedTunnel tunnel = tunnel(network, seed);
            tunnel.a.send();
            tunnel.run(60_000);
            (seed % 2 == 0 ? tunnel.a : tunnel.b).restartAgent();
            tunnel.a.send();
            tunnel.run(1_000);
            assertEquals(Set.of(1, 2), tunnel.b.received.keySet(), "seed " + seed);
        }
    }

    @Test
    void trafficReplacesChecks() {
        SimulatedTunnel tunnel = tunnel(Network.OPEN, 1);
        tunnel.samplesTraffic = true;
        stream(tunnel, 1_000, 5_000);
        int before = tunnel.a.sentChecks.size() + tunnel.b.sentChecks.size();
        stream(tunnel, 1_000, 20_000);
        assertEquals(before, tunnel.a.sentChecks.size() + tunnel.b.sentChecks.size());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void movesToNearerRelayButNotBetweenSimilarOnes(boolean isBusy) {
        for (int seed = 0; seed < SEEDS / 10; seed++) {
            SimulatedTunnel tunnel = tunnel(Network.OPEN, seed);
            tunnel.samplesTraffic = isBusy;
            tunnel.directFilter = packet -> true;
            Random jitter = new Random(seed);
            Set<NetworkPath> congested = new HashSet<>();
            for (NodeId relay : List.of(SimulatedTunnel.RELAY, NodeId.of(10))) {
                var path = new NetworkPath.Relayed(relay);
                tunnel.relays.put(relay, () -> (congested.contains(path) ? 90 : 30) + jitter.nextInt(10));
            }
            stream(tunnel, 200, 2_000);
            List<NetworkPath> first = paths(tunnel);
            // The pair's own traffic fills the queue of the relay that it uses.
            congested.addAll(first);
            for (int second = 0; second < 120; second++) {
                stream(tunnel, 200, 1_000);
                assertEquals(first, paths(tunnel), "seed " + seed);
            }

            var nearer = new NetworkPath.Relayed(NodeId.of(11));
            tunnel.relays.put(nearer.relay(), () -> 10);
            stream(tunnel, 200, 21_000);
            assertEquals(List.of(nearer, nearer), paths(tunnel), "seed " + seed);
        }
    }

    private static List<NetworkPath> paths(SimulatedTunnel tunnel) {
        return Stream.of(tunnel.a, tunnel.b)
                .map(end -> Objects.requireNonNull(end.connection.state().path()))
                .toList();
    }

    @Test
    void busyNodeMeasuresThePathMtuOnceItSendsLargePackets() {
        SimulatedTunnel tunnel = tunnel(Network.OPEN, 1);
        tunnel.samplesTraffic = true;
        tunnel.directFilter = packet -> packet.readableBytes() > 1_232;
        stream(tunnel, 1_000, 40_000);
        assertEquals(0, tunnel.a.connection.reducedMtu());

        tunnel.packetBytes = 1_452;
        stream(tunnel, 1_000, 3_000);
        assertEquals(1_200, tunnel.a.connection.reducedMtu());

        tunnel.packetBytes = 1_232;
        tunnel.directFilter = packet -> false;
        stream(tunnel, 1_000, 33_000);
        assertEquals(0, tunnel.a.connection.reducedMtu());
    }

    @Test
    void followsThePathMtuDownAndUp() {
        for (int mtu = 1_040; mtu < 1_420; mtu += 7) {
            int datagramBytes = mtu + 32;
            SimulatedTunnel tunnel = tunnel(Network.OPEN, mtu);
            tunnel.directFilter = packet -> packet.readableBytes() > datagramBytes;
            stream(tunnel, 200, 3_000);
            assertEquals(mtu / 16 * 16, tunnel.a.connection.reducedMtu());
            assertEquals(mtu / 16 * 16, tunnel.b.connection.reducedMtu());

            tunnel.directFilter = packet -> packet.readableBytes() > 1_232;
            stream(tunnel, 1_000, 36_000);
            assertEquals(1_200, tunnel.a.connection.reducedMtu());

            tunnel.directFilter = packet -> false;
            stream(tunnel, 1_000, 33_000);
            assertEquals(0, tunnel.a.connection.reducedMtu());
        }
    }

    @ParameterizedTest
    @CsvSource({"1,4,RELAYED", "4,4,RELAYED", "1,2,DIRECT"})
    void connectsThroughFirewallThatDropsMessageTypes(int first, int last, PathPhase expected) {
        for (int seed = 0; seed < SEEDS / 10; seed++) {
            SimulatedTunnel tunnel = tunnel(Network.OPEN, seed);
            tunnel.directFilter = packet -> packet.getIntLE(0) >= first && packet.getIntLE(0) <= last;
            stream(tunnel, 1_000, 12_000);
            assertEquals(List.of(12, 12), List.of(tunnel.a.received.size(), tunnel.b.received.size()), "seed " + seed);
            stream(tunnel, 1_000, 15_000);
            assertEquals(List.of(expected, expected), List.of(tunnel.a.phase(), tunnel.b.phase()), "seed " + seed);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 20})
    void busyNodesWakeWithOneCheckEach(int delayMillis) {
        SimulatedTunnel tunnel = tunnel(Network.OPEN, 1);
        tunnel.samplesTraffic = true;
        tunnel.directDelay = delayMillis;
        tunnel.a.send();
        tunnel.run(1_000);
        assertEquals(Set.of(1), tunnel.b.received.keySet());
        // Two checks and their responses, after the round trip in which the agents exchange their nonces.
        assertEquals(6, tunnel.a.sentChecks.size() + tunnel.b.sentChecks.size());

        // One end checks the silent path until the connection is idle.
        tunnel.run(60_000);
        assertEquals(PathPhase.IDLE, tunnel.a.phase());
        int messages = tunnel.a.sentChecks.size() + tunnel.b.sentChecks.size();
        long checks = PathStateMachine.IDLE_AFTER_MILLIS / PeerConnection.SILENT_CHECK_INTERVAL_MILLIS;
        assertTrue(messages <= 6 + 2 * (checks + 1), messages + " messages");
    }

    @Test
    void usesRelayUntilAnOverdueSessionIsRenewed() {
        SimulatedTunnel tunnel = tunnel(Network.OPEN, 1);
        tunnel.sessionAge = Duration.ofSeconds(150);
        stream(tunnel, 200, 11_000);
        assertEquals(PathPhase.DIRECT, tunnel.a.phase());
        stream(tunnel, 200, 12_000);
        assertEquals(List.of(PathPhase.RELAYED, PathPhase.RELAYED), List.of(tunnel.a.phase(), tunnel.b.phase()));
        tunnel.sessionAge = Duration.ZERO;
        stream(tunnel, 200, 17_000);
        assertEquals(PathPhase.DIRECT, tunnel.a.phase());
        assertEquals(200, tunnel.b.received.size());
    }

    @Test
    void busyNodeFailsOverQuicklyAfterRoundTripsHaveRecovered() {
        SimulatedTunnel tunnel = tunnel(Network.OPEN, 1);
        tunnel.samplesTraffic = true;
        tunnel.directDelay = 700;
        tunnel.relayDelay = 1_400;
        stream(tunnel, 200, 6_000);
        tunnel.directDelay = 10;
        tunnel.relayDelay = 30;
        stream(tunnel, 200, 25_000);
        tunnel.a.acceptsDirect = false;
        stream(tunnel, 200, 3_000);
        assertEquals(PathPhase.RELAYED, tunnel.a.phase());
    }

    @Test
    void unusedEntryWithoutSessionStaysDirect() {
        SimulatedTunnel tunnel = tunnel(Network.OPEN, 1);
        tunnel.a.connection.wake();
        tunnel.run(4_900);
        assertEquals(PathPhase.DIRECT, tunnel.a.phase());
    }
}
