package io.wgfabric.core.internal.presence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.node.TrafficStats;
import io.wgfabric.core.internal.presence.NodePresenceTracker.Status;
import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodePresenceTrackerTest {
    private static final NodeId NODE = NodeId.of(1);

    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private final InstantSource clock = () -> now;
    private final NodePresenceTracker presence = new NodePresenceTracker(clock, Timing.DEFAULT);

    private static Heartbeat heartbeat(long revision) {
        return Heartbeat.builder(1, new Revision(revision), new Revision(revision), "0", "kernel")
                .peers(3)
                .build();
    }

    @Test
    void silentNodeBecomesSuspectThenOffline() {
        presence.recordHeartbeat(NODE, heartbeat(1));
        assertEquals(Status.ONLINE, presence.status(NODE));
        now = now.plus(Timing.DEFAULT.suspectAfter());
        assertEquals(Status.SUSPECT, presence.status(NODE));
        now = now.plus(Timing.DEFAULT.offlineAfter());
        assertEquals(Status.OFFLINE, presence.status(NODE));
    }

    @Test
    void livenessSignalRefreshesAndGossipsLastHeartbeat() {
        presence.confirmAlive(NODE, Duration.ZERO);
        assertEquals(
                Optional.empty(), presence.last(NODE), "a liveness signal before the first heartbeat must be ignored");
        presence.recordHeartbeat(NODE, "192.0.2.7", heartbeat(7));
        presence.gossip(ReplicatedLogStub.create(datagram -> {}));
        Instant first = now;
        now = now.plusSeconds(10);
        presence.confirmAlive(NODE, Duration.ofSeconds(1));
        presence.confirmAlive(NODE, Duration.ofSeconds(5));
        NodePresenceTracker other = new NodePresenceTracker(clock, Timing.DEFAULT);
        presence.gossip(ReplicatedLogStub.create(datagram -> other.onGossip("m1", datagram)));

        assertEquals(
                new NodePresenceTracker.LastHeartbeat(now.minusSeconds(1), first, "m1", "192.0.2.7", heartbeat(7)),
                other.last(NODE).orElseThrow());
    }

    @Test
    void newManagerWaitsBeforeMarkingNodesOffline() {
        assertEquals(Status.SUSPECT, presence.status(NODE));
        now = now.plus(Timing.DEFAULT.offlineAfter()).minusMillis(1);
        assertEquals(Status.SUSPECT, presence.status(NODE));
        now = now.plusMillis(1);
        assertEquals(Status.OFFLINE, presence.status(NODE));
    }

    @Test
    void gossipPreservesHeartbeatAge() {
        NodePresenceTracker other = new NodePresenceTracker(clock, Timing.DEFAULT);
        byte[][] sent = new byte[1][];
        presence.recordHeartbeat(NODE, "192.0.2.7", heartbeat(7));
        now = now.plusSeconds(2);
        presence.gossip(ReplicatedLogStub.create(datagram -> sent[0] = datagram));
        other.onGossip("m1", sent[0]);
        assertEquals(now.minusSeconds(2), other.last(NODE).orElseThrow().at());
        assertEquals(new Revision(7), other.last(NODE).orElseThrow().heartbeat().converged());
        assertEquals("192.0.2.7", other.last(NODE).orElseThrow().remoteAddress());
    }

    @Test
    void olderGossipDoesNotReplaceNewerHeartbeat() {
        NodePresenceTracker other = new NodePresenceTracker(clock, Timing.DEFAULT);
        byte[][] sent = new byte[1][];
        presence.recordHeartbeat(NODE, heartbeat(1));
        now = now.plus(Duration.ofSeconds(3));
        presence.gossip(ReplicatedLogStub.create(datagram -> sent[0] = datagram));
        other.recordHeartbeat(NODE, heartbeat(2));
        other.onGossip("m1", sent[0]);
        assertEquals(new Revision(2), other.last(NODE).orElseThrow().heartbeat().converged());
    }

    @Test
    void dropsMalformedDatagram() {
        presence.onGossip("m1", new byte[] {1, 2, 3});
        assertTrue(presence.last(NODE).isEmpty());
    }

    /** A pair of managers with a clock skew of one hour. They exchange heartbeats. */
    private final class SkewedManagers {
        private final NodePresenceTracker sender = presence;
        private final NodePresenceTracker receiver =
                new NodePresenceTracker(() -> now.plusSeconds(3600), Timing.DEFAULT);

        void gossip() {
            sender.gossip(ReplicatedLogStub.create(datagram -> receiver.onGossip("m1", datagram)));
        }
    }

    @Test
    void detectsDisconnectWithinFifteenSecondsDespiteClockSkew() {
        SkewedManagers managers = new SkewedManagers();
        presence.recordHeartbeat(NODE, heartbeat(1));
        Instant disconnectedAt = now;
        managers.gossip();
        assertEquals(Status.ONLINE, managers.receiver.status(NODE));
        while (managers.receiver.status(NODE) != Status.OFFLINE) {
            now = now.plusMillis(250);
            managers.gossip();
            assertTrue(now.isBefore(disconnectedAt.plusSeconds(15)), "node must be offline within 15 s");
        }
        assertEquals(Status.OFFLINE, presence.status(NODE));
        assertEquals("m1", managers.receiver.last(NODE).orElseThrow().receivedBy());
    }

    private static Heartbeat idleHeartbeat() {
        return Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "0", "kernel")
                .tunnels(List.of())
                .build();
    }

    /**
     * Returns after how many seconds a second manager reports a node offline.
     *
     * @param firstManager runs once per second, and returns whether the gossip of {@link #presence} is delivered
     */
    private int secondsUntilOffline(Heartbeat last, String firstManagerId, IntPredicate firstManager) {
        NodePresenceTracker second = new NodePresenceTracker(clock, Timing.DEFAULT);
        // A newly started manager would keep requesting the full table.
        now = now.plus(Timing.DEFAULT.offlineAfter());
        presence.recordHeartbeat(NODE, last);
        for (int seconds = 0; seconds < 60; seconds++) {
            boolean delivered = firstManager.test(seconds);
            presence.gossip(ReplicatedLogStub.create(datagram -> {
                if (delivered) {
                    second.onGossip(firstManagerId, datagram);
                }
            }));
            second.retain(node -> true);
            if (second.status(NODE) == Status.OFFLINE) {
                return seconds;
            }
            assertEquals(seconds < 11 ? Status.ONLINE : Status.SUSPECT, second.status(NODE));
            now = now.plusSeconds(1);
        }
        throw new AssertionError("the node never went offline");
    }

    @Test
    void idleNodeGoesOfflineOnTimeWhileItsManagerRuns() {
        assertEquals(14, secondsUntilOffline(idleHeartbeat(), "m1", seconds -> true));
    }

    @Test
    void idleNodeGetsAnotherProbeIntervalWhenAManagerIsLost() {
        assertEquals(22, secondsUntilOffline(idleHeartbeat(), "m1", seconds -> seconds < 8));
    }

    @Test
    void idleNodeGetsAnotherProbeIntervalWhenOneProbeResultIsLost() {
        IntPredicate losesResult = seconds -> {
            if (seconds == 8) {
                presence.confirmAlive(NODE, Duration.ZERO);
            }
            presence.recordHeartbeat(NodeId.of(2), heartbeat(1));
            return seconds != 8 && seconds < 16;
        };
        assertEquals(22, secondsUntilOffline(idleHeartbeat(), "m1", losesResult));
    }

    @Test
    void lostManagerExtendsNeitherItsOwnDeadlineNorThatOfAnActiveNode() {
        assertEquals(14, secondsUntilOffline(idleHeartbeat(), NODE.text(), seconds -> seconds < 8));
        assertEquals(14, secondsUntilOffline(heartbeat(1), "m1", seconds -> seconds < 8));
    }

    @Test
    void nodeThatHasBecomeActiveIsNotReportedAsSuspect() {
        now = now.plus(Timing.DEFAULT.offlineAfter());
        NodeId stillIdle = NodeId.of(2);
        presence.recordHeartbeat(NODE, idleHeartbeat());
        presence.recordHeartbeat(stillIdle, idleHeartbeat());
        now = now.plus(Timing.DEFAULT.suspectAfter());
        presence.recordHeartbeat(NODE, heartbeat(1));

        List<NodeId> suspects = new ArrayList<>();
        presence.gossip(ReplicatedLogStub.create(datagram -> {
            if (PresenceGossip.decode(datagram).orElseThrow() instanceof PresenceGossip.Suspects batch) {
                suspects.addAll(batch.suspects());
            }
        }));

        assertEquals(List.of(stillIdle), suspects);
    }

    @Test
    void restartedManagerDoesNotConfirmEarlierSilence() {
        presence.recordHeartbeat(NODE, idleHeartbeat());
        now = now.plusSeconds(10);
        NodePresenceTracker restarted = new NodePresenceTracker(clock, Timing.DEFAULT);
        presence.gossip(ReplicatedLogStub.create(datagram -> restarted.onGossip("m2", datagram)));
        now = now.plusSeconds(2);
        presence.gossip(ReplicatedLogStub.create(datagram -> restarted.onGossip("m2", datagram)));
        restarted.gossip(ReplicatedLogStub.create(datagram -> presence.onGossip("m1", datagram)));
        presence.onGossip("m1", "{\"heartbeats\":[]}".getBytes(StandardCharsets.UTF_8));
        now = now.plusSeconds(2);
        assertEquals(Status.SUSPECT, presence.status(NODE));
        assertEquals(Status.SUSPECT, restarted.status(NODE));
    }

    @Test
    void managerThatWasLostEarlierDoesNotExtendDeadlines() {
        presence.onGossip("m1", "{\"heartbeats\":[]}".getBytes(StandardCharsets.UTF_8));
        now = now.plus(Timing.DEFAULT.offlineAfter());
        presence.recordHeartbeat(NODE, idleHeartbeat());
        now = now.plus(Timing.DEFAULT.offlineAfter());
        assertEquals(Status.OFFLINE, presence.status(NODE));
        presence.onGossip("m1", "{\"heartbeats\":[]}".getBytes(StandardCharsets.UTF_8));
        assertEquals(Status.OFFLINE, presence.status(NODE), "the manager's return must not revive the node");
    }

    @Test
    void reportOfAnEarlierSilenceConfirmsNothing() {
        NodePresenceTracker other = new NodePresenceTracker(clock, Timing.DEFAULT);
        now = now.plus(Timing.DEFAULT.offlineAfter());
        presence.recordHeartbeat(NODE, idleHeartbeat());
        Runnable gossip = () -> presence.gossip(ReplicatedLogStub.create(datagram -> other.onGossip("m1", datagram)));
        gossip.run();
        now = now.plusSeconds(11);
        gossip.run();
        presence.confirmAlive(NODE, Duration.ofSeconds(3));
        gossip.run();
        now = now.plusSeconds(11);
        assertEquals(Status.SUSPECT, other.status(NODE));
    }

    @Test
    void restartedManagerReceivesFullTable() {
        presence.recordHeartbeat(NODE, heartbeat(1));
        now = now.plusSeconds(3);
        presence.recordHeartbeat(NODE, heartbeat(2));
        Instant last = now;
        presence.gossip(ReplicatedLogStub.create(datagram -> {}));
        now = now.plusSeconds(60);
        NodePresenceTracker restarted = new NodePresenceTracker(clock, Timing.DEFAULT);
        assertEquals(Status.SUSPECT, restarted.status(NODE));

        restarted.gossip(ReplicatedLogStub.create(datagram -> presence.onGossip("m2", datagram)));
        presence.gossip(ReplicatedLogStub.create(datagram -> restarted.onGossip("m1", datagram)));

        NodePresenceTracker.LastHeartbeat lastHeartbeat = restarted.last(NODE).orElseThrow();
        assertEquals(last, lastHeartbeat.at());
        assertEquals(last.minusSeconds(3), lastHeartbeat.since());
        assertEquals(Status.OFFLINE, restarted.status(NODE));
    }

    @Test
    void onlinePeriodContinuesAcrossManagers() {
        NodePresenceTracker other = new NodePresenceTracker(clock, Timing.DEFAULT);
        Instant start = now;
        presence.recordHeartbeat(NODE, heartbeat(1));
        presence.gossip(ReplicatedLogStub.create(datagram -> other.onGossip("m1", datagram)));
        now = now.plus(Timing.DEFAULT.offlineAfter());
        other.recordHeartbeat(NODE, heartbeat(1));
        assertEquals(start, other.last(NODE).orElseThrow().since());
        assertEquals(null, other.last(NODE).orElseThrow().receivedBy());
        now = now.plus(Timing.DEFAULT.offlineAfter()).plusMillis(1);
        other.recordHeartbeat(NODE, heartbeat(1));
        assertEquals(now, other.last(NODE).orElseThrow().since(), "an offline gap must start a new online period");
    }

    @Test
    void newNodeIsNotImmediatelyOffline() {
        now = now.plusSeconds(3600);
        assertEquals(Status.SUSPECT, presence.status(NODE));
        now = now.plus(Timing.DEFAULT.offlineAfter());
        assertEquals(Status.OFFLINE, presence.status(NODE));
        presence.retain(node -> false);
        assertEquals(Status.SUSPECT, presence.status(NODE), "a new node with the same ID must start as suspect");
    }

    @Test
    void nodeThatTakesPartInFailoverHasShorterDeadline() {
        NodeId router = NodeId.of(7);
        presence.recordHeartbeat(
                router,
                Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test")
                        .forwarding(new Heartbeat.ForwardingReport(List.of(), List.of()))
                        .build());

        now = now.plusMillis(5_999);
        assertEquals(NodePresenceTracker.Status.ONLINE, presence.status(router));
        now = now.plusMillis(1);
        assertEquals(NodePresenceTracker.Status.OFFLINE, presence.status(router));
    }

    @Test
    void handshakeAgesAdvanceWithoutHeartbeats() {
        presence.recordHeartbeat(
                NODE,
                heartbeat(1).toBuilder()
                        .traffic(new TrafficStats(47L, 60L, 1, 2))
                        .build());
        for (int i = 0; i < 10; i++) {
            now = now.plusMillis(9_500);
            presence.confirmAlive(NODE, Duration.ZERO);
        }
        NodePresenceTracker other = new NodePresenceTracker(clock, Timing.DEFAULT);
        presence.gossip(ReplicatedLogStub.create(datagram -> other.onGossip("m1", datagram)));
        var last = other.last(NODE).orElseThrow();
        assertEquals(new TrafficStats(142L, 155L, 1, 2), last.heartbeatAsOf(now).traffic());
        assertEquals(3, last.heartbeatAsOf(now).peers());
        Heartbeat expired = last.heartbeatAsOf(now.plusSeconds(330));
        assertEquals(new TrafficStats(472L, null, 1, 2), expired.traffic());
        assertEquals(0, expired.peers());
    }

    @Test
    void overloadOfAnyManagerExcusesOnlyNewSilence() {
        NodeId longGone = NodeId.of(2);
        presence.recordHeartbeat(longGone, heartbeat(1));
        now = now.plusSeconds(60);
        presence.recordHeartbeat(NODE, heartbeat(1));
        NodePresenceTracker other = new NodePresenceTracker(clock, Timing.DEFAULT);
        other.recordOverload(/* shedding= */ true);
        other.gossip(ReplicatedLogStub.create(datagram -> presence.onGossip("m2", datagram)));

        now = now.plus(Timing.MAX_RETRY_DELAY);
        assertEquals(Status.SUSPECT, presence.status(NODE));
        assertEquals(Status.OFFLINE, presence.status(longGone));

        now = now.plus(Timing.DEFAULT.offlineAfter());
        assertEquals(Status.OFFLINE, presence.status(NODE));
        assertFalse(presence.mayBeShed(NODE));
    }

    @ParameterizedTest
    @CsvSource({"1, 300", "10000, 800"})
    void endlessOverloadHidesAFailureOnlyForAWhile(int clusterSize, int seconds) {
        presence.setClusterSize(clusterSize);
        presence.recordHeartbeat(NODE, heartbeat(1));
        for (int second = 0; second < seconds; second++) {
            assertFalse(presence.isOffline(NODE));
            presence.recordOverload(/* shedding= */ true);
            now = now.plusSeconds(1);
        }
        assertTrue(presence.isOffline(NODE));
        assertTrue(presence.mayBeShed(NODE), "an ephemeral node must not be removed yet");
    }

    @Test
    void restartedManagerWaitsWhileOtherNodesAreStillReturning() {
        presence.recordStart("m1", 10_000);
        for (int id = 1; id <= 6; id++) {
            assertEquals(Status.SUSPECT, presence.status(NodeId.of(id)));
        }
        for (int id = 2; id <= 5; id++) {
            now = now.plusSeconds(70);
            assertEquals(Status.SUSPECT, presence.status(NODE));
            presence.recordHeartbeat(NodeId.of(id), heartbeat(1));
        }

        now = now.plusSeconds(70);
        presence.recordHeartbeat(NodeId.of(2), heartbeat(1));
        assertEquals(Status.SUSPECT, presence.status(NodeId.of(7)));
        presence.recordHeartbeat(NodeId.of(7), heartbeat(1));
        now = now.plusSeconds(15);
        assertEquals(
                Status.OFFLINE, presence.status(NODE), "neither a second return nor a join should extend the wait");

        presence.recordHeartbeat(NodeId.of(6), heartbeat(1));
        assertEquals(Status.OFFLINE, presence.status(NODE));
    }

    /** Records heartbeats that another manager has received and shared, a second ago. */
    private void receiveVia(String manager, NodePresenceTracker receiver, int... nodes) {
        var sender = new NodePresenceTracker(clock, Timing.DEFAULT);
        for (int node : nodes) {
            sender.recordHeartbeat(NodeId.of(node), heartbeat(1));
        }
        sender.gossip(ReplicatedLogStub.create(datagram -> receiver.onGossip(manager, datagram)));
        now = now.plusSeconds(1);
    }

    @Test
    void largeClusterWaitsWhileNodesOfLostManagerAreStillReturning() {
        presence.setClusterSize(10_000);
        receiveVia("m2", presence, 1, 2, 3, 4);
        presence.recordManagerLoss("m2");
        now = now.plusSeconds(60);
        for (int id = 2; id <= 4; id++) {
            now = now.plusSeconds(70);
            assertEquals(Status.SUSPECT, presence.status(NODE));
            receiveVia("m2", presence, id);
        }

        now = now.plusSeconds(70);
        receiveVia("m2", presence, 2);
        now = now.plusSeconds(15);
        assertEquals(Status.OFFLINE, presence.status(NODE), "a second return should not extend the wait");
    }

    @Test
    void lostManagerExcusesNeitherItselfNorNodesOfOtherManagers() {
        NodeId manager = NodeId.of(2);
        presence.setClusterSize(10_000);
        receiveVia(manager.text(), presence, 1, 2);
        receiveVia("m3", presence, 3);
        presence.recordManagerLoss(manager.text());

        now = now.plusSeconds(30);
        assertEquals(Status.SUSPECT, presence.status(NODE));
        assertEquals(Status.OFFLINE, presence.status(manager));
        assertEquals(Status.OFFLINE, presence.status(NodeId.of(3)));
    }

    @Test
    void managerThatKeepsFailingDoesNotHideFailedNode() {
        presence.setClusterSize(10_000);
        receiveVia("m2", presence, 1);
        presence.recordManagerLoss("m2");
        now = now.plusSeconds(100);
        presence.recordManagerLoss("m2");
        assertEquals(Status.OFFLINE, presence.status(NODE));
    }

    @Test
    void restartedManagerWaitsForItsFormerNodesLikeTheOthers() {
        receiveVia("m2", presence, 1);
        now = now.plusSeconds(60);
        var restarted = new NodePresenceTracker(clock, Timing.DEFAULT);
        restarted.recordStart("m2", 10_000);
        restarted.gossip(ReplicatedLogStub.create(datagram -> presence.onGossip("m2", datagram)));
        presence.gossip(ReplicatedLogStub.create(datagram -> restarted.onGossip("m1", datagram)));

        assertEquals("m2", restarted.last(NODE).orElseThrow().receivedBy());
        assertEquals(Status.SUSPECT, restarted.status(NODE));
    }

    @Test
    void lostManagerDoesNotDelayDetectionInSmallCluster() {
        presence.setClusterSize(30);
        receiveVia("m2", presence, 1);
        presence.recordManagerLoss("m2");
        now = now.plus(Timing.DEFAULT.offlineAfter());
        assertEquals(Status.OFFLINE, presence.status(NODE));
    }

    @Test
    void pausedManagerWaitsForPendingHeartbeats() {
        presence.recordHeartbeat(NODE, heartbeat(1));
        now = now.plusSeconds(30);
        presence.recordPause(Duration.ofSeconds(30));
        assertEquals(Status.SUSPECT, presence.status(NODE));

        now = now.plus(Timing.DEFAULT.heartbeatInterval());
        assertEquals(Status.OFFLINE, presence.status(NODE));
    }

    @Test
    void briefDelayDoesNotPostponeDetection() {
        presence.recordHeartbeat(NODE, heartbeat(1));
        presence.recordOverload(/* shedding= */ false);
        now = now.plus(Timing.DEFAULT.offlineAfter());
        assertEquals(Status.OFFLINE, presence.status(NODE));
    }

    @Test
    void sparselyProbedNodeOutlastsOneLostAnswer() {
        Instant start = now;
        presence.recordHeartbeat(
                NODE,
                heartbeat(1).toBuilder().tunnels(List.of()).sparseProbes(true).build());
        Duration interval = Timing.DEFAULT.sparseProbeInterval().plus(Timing.PROBE_MARGIN);
        now = now.plus(interval);
        assertEquals(Status.ONLINE, presence.status(NODE));
        now = now.plus(interval);
        assertEquals(Status.SUSPECT, presence.status(NODE));

        presence.confirmAlive(NODE, Duration.ZERO);
        assertEquals(start, presence.last(NODE).orElseThrow().since());
        now = now.plus(Timing.DEFAULT.sparseOfflineAfter());
        assertEquals(Status.OFFLINE, presence.status(NODE));
    }
}
