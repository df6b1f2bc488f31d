package io.wgfabric.core.internal.presence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.nodes.TrafficStats;
import io.wgfabric.core.internal.presence.NodePresenceTracker.Status;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.Lease;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodePresenceTrackerTest {
    private static final NodeId NODE = NodeId.of(1);

    private static final Lease LEASE = Lease.INITIAL;

    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private final InstantSource clock = () -> now;
    private final NodePresenceTracker presence = new NodePresenceTracker(clock);

    private static Heartbeat heartbeat(long revision) {
        return Heartbeat.builder(1, new Revision(revision), new Revision(revision), "0", "kernel")
                .peers(3)
                .build();
    }

    @ParameterizedTest
    @CsvSource({"0, 14000, 24000", "30, 14300, 24600", "10000, 114000, 224000"})
    void silentNodeBecomesSuspectThenOffline(int clusterSize, long suspectMillis, long offlineMillis) {
        Instant start = now;
        presence.recordHeartbeat(NODE, null, heartbeat(1), Lease.forCluster(clusterSize));

        now = start.plusMillis(suspectMillis - 1);
        assertEquals(Status.ONLINE, presence.status(NODE));
        now = start.plusMillis(suspectMillis);
        assertEquals(Status.SUSPECT, presence.status(NODE));
        now = start.plusMillis(offlineMillis - 1);
        assertEquals(Status.SUSPECT, presence.status(NODE));
        now = start.plusMillis(offlineMillis);
        assertEquals(Status.OFFLINE, presence.status(NODE));
    }

    @Test
    void newManagerWaitsBeforeMarkingNodesOffline() {
        assertEquals(Status.SUSPECT, presence.status(NODE));
        now = now.plus(LEASE.ttl()).minusMillis(1);
        assertEquals(Status.SUSPECT, presence.status(NODE));
        now = now.plusMillis(1);
        assertEquals(Status.OFFLINE, presence.status(NODE));
    }

    @Test
    void gossipPreservesAgeSenderAndLease() {
        NodePresenceTracker other = new NodePresenceTracker(clock);
        byte[][] sent = new byte[1][];
        presence.recordHeartbeat(NODE, new NodePresenceTracker.Sender("192.0.2.7", "a"), heartbeat(7), Lease.SHORT);
        now = now.plusSeconds(2);
        presence.gossip(ReplicatedLogStub.create(datagram -> sent[0] = datagram));
        other.onGossip("m1", sent[0]);
        assertEquals(now.minusSeconds(2), other.last(NODE).orElseThrow().at());
        assertEquals(new Revision(7), other.last(NODE).orElseThrow().heartbeat().converged());
        assertEquals("192.0.2.7", other.last(NODE).orElseThrow().remoteAddress());
        assertEquals(Lease.SHORT, other.leaseOf(NODE));
    }

    @Test
    void olderGossipDoesNotReplaceNewerHeartbeat() {
        NodePresenceTracker other = new NodePresenceTracker(clock);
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
        private final NodePresenceTracker receiver = new NodePresenceTracker(() -> now.plusSeconds(3600));

        void gossip() {
            sender.gossip(ReplicatedLogStub.create(datagram -> receiver.onGossip("m1", datagram)));
        }
    }

    @Test
    void leaseRunsOutOnTimeDespiteClockSkew() {
        SkewedManagers managers = new SkewedManagers();
        presence.recordHeartbeat(NODE, heartbeat(1));
        Instant disconnectedAt = now;
        managers.gossip();
        assertEquals(Status.ONLINE, managers.receiver.status(NODE));
        while (managers.receiver.status(NODE) != Status.OFFLINE) {
            now = now.plusMillis(250);
            managers.gossip();
            assertTrue(!now.isAfter(disconnectedAt.plus(LEASE.ttl())), "node must be offline when its lease runs out");
        }
        assertEquals(Status.OFFLINE, presence.status(NODE));
        assertEquals("m1", managers.receiver.last(NODE).orElseThrow().receivedBy());
    }

    @Test
    void restartedManagerReceivesFullTable() {
        presence.recordHeartbeat(NODE, heartbeat(1));
        now = now.plusSeconds(3);
        presence.recordHeartbeat(NODE, heartbeat(2));
        Instant last = now;
        presence.gossip(ReplicatedLogStub.create(datagram -> {}));
        now = now.plusSeconds(60);
        NodePresenceTracker restarted = new NodePresenceTracker(clock);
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
        NodePresenceTracker other = new NodePresenceTracker(clock);
        Instant start = now;
        presence.recordHeartbeat(NODE, heartbeat(1));
        presence.gossip(ReplicatedLogStub.create(datagram -> other.onGossip("m1", datagram)));
        now = now.plus(LEASE.ttl());
        other.recordHeartbeat(NODE, heartbeat(1));
        assertEquals(start, other.last(NODE).orElseThrow().since());
        assertEquals(null, other.last(NODE).orElseThrow().receivedBy());
        now = now.plus(LEASE.ttl()).plusMillis(1);
        other.recordHeartbeat(NODE, heartbeat(1));
        assertEquals(now, other.last(NODE).orElseThrow().since(), "an offline gap must start a new online period");
    }

    @Test
    void newNodeIsNotImmediatelyOffline() {
        now = now.plusSeconds(3600);
        assertEquals(Status.SUSPECT, presence.status(NODE));
        now = now.plus(LEASE.ttl());
        assertEquals(Status.OFFLINE, presence.status(NODE));
        presence.retain(node -> false);
        assertEquals(Status.SUSPECT, presence.status(NODE), "a new node with the same ID must start as suspect");
    }

    @Test
    void shortLeaseEndsSoonButNodeIsGivenUpOnlyAfterAnOrdinaryOne() {
        presence.recordHeartbeat(NODE, null, heartbeat(1), Lease.SHORT);

        now = now.plusMillis(5_999);
        assertFalse(presence.isOffline(NODE));
        now = now.plusMillis(1);
        assertTrue(presence.isOffline(NODE));

        presence.update(List.of());
        assertFalse(presence.mayGiveUpOn(NODE, Duration.ZERO));
        now = now.plus(LEASE.ttl()).minusSeconds(6);
        presence.update(List.of());
        assertTrue(presence.mayGiveUpOn(NODE, Duration.ZERO));
    }

    @Test
    void handshakeAgesAdvanceWithoutHeartbeats() {
        presence.recordHeartbeat(
                NODE,
                heartbeat(1).with().traffic(new TrafficStats(47L, 60L, 1, 2)).build());
        now = now.plusSeconds(95);
        NodePresenceTracker other = new NodePresenceTracker(clock);
        presence.gossip(ReplicatedLogStub.create(datagram -> other.onGossip("m1", datagram)));
        var last = other.last(NODE).orElseThrow();
        assertEquals(new TrafficStats(142L, 155L, 1, 2), last.heartbeatAsOf(now).traffic());
        assertEquals(3, last.heartbeatAsOf(now).peers());
        Heartbeat expired = last.heartbeatAsOf(now.plusSeconds(330));
        assertEquals(new TrafficStats(472L, null, 1, 2), expired.traffic());
        assertEquals(0, expired.peers());
    }

    @Test
    void pauseOfTheManagerNeitherCountsAsSilenceNorRevivesANode() {
        NodeId failed = NodeId.of(2);
        presence.recordHeartbeat(failed, heartbeat(1));
        now = now.plus(LEASE.ttl());
        presence.recordHeartbeat(NODE, heartbeat(1));
        for (int i = 0; i < 2; i++) {
            now = now.plusSeconds(31);
            presence.recordPause(Duration.ofSeconds(30));
        }

        assertEquals(Duration.ofSeconds(2), presence.silence(NODE));
        assertEquals(Status.OFFLINE, presence.status(failed));
        now = now.plus(LEASE.ttl()).minusSeconds(2);
        assertEquals(Status.OFFLINE, presence.status(NODE));
    }

    @Test
    void restartedManagerWaitsBeforeItGivesUpOnANodeThatWasAlreadySilent() {
        presence.recordHeartbeat(NODE, heartbeat(1));
        now = now.plusSeconds(600);
        var restarted = new NodePresenceTracker(clock);
        presence.gossip(ReplicatedLogStub.create(datagram -> restarted.onGossip("m1", datagram)));
        restarted.update(List.of());

        assertTrue(restarted.isOffline(NODE));
        assertFalse(restarted.mayGiveUpOn(NODE, Duration.ZERO));
        now = now.plus(LEASE.ttl());
        restarted.update(List.of());
        assertTrue(restarted.mayGiveUpOn(NODE, Duration.ZERO));
    }
}
