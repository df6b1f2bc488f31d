package io.wgfabric.agent.internal.heartbeat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.agent.internal.metrics.PeerStats;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.nodes.TrafficStats;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class HandshakeAgeTest {
    private static PeerStats after(long seconds, PeerStats stats) {
        return new ReconcileStatus(StateVersion.NONE, StateVersion.NONE, List.of(), stats, Instant.EPOCH)
                .asOf(Instant.ofEpochSecond(seconds))
                .stats();
    }

    private static PeerStats idle(int livePeers, long newest, @Nullable Long oldest) {
        return new PeerStats(livePeers, new TrafficStats(newest, oldest, 1, 2), List.of(), 2);
    }

    private static PeerStats direct(long age) {
        return new PeerStats(
                1,
                new TrafficStats(age, age, 1, 2),
                List.of(TunnelStatus.direct(NodeId.of(1), age).withMtu(1320)),
                0);
    }

    @Test
    void idleSessionsAgeAndExpireBetweenPasses() {
        assertEquals(idle(2, 57, 70L), after(10, idle(2, 47, 60L)));
        assertEquals(idle(0, 472, null), after(425, idle(2, 47, 60L)));
    }

    @Test
    void directTunnelAgesUpToTheSessionLifetime() {
        assertEquals(direct(130), after(30, direct(100)));
        assertEquals(direct(180).reports(), after(300, direct(100)).reports());
    }

    @Test
    void agesNeitherDecreaseNorOverflow() {
        assertEquals(direct(1), after(-30, direct(1)));
        assertEquals(idle(0, Long.MAX_VALUE, null), after(9, idle(0, Long.MAX_VALUE, null)));
    }
}
