package io.wgfabric.agent.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.node.TunnelStatus;
import io.wgfabric.core.wire.Heartbeat;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PeerStatusSamplerTest {
    private static List<TunnelStatus> reports(int count) {
        return LongStream.range(0, count)
                .mapToObj(bits -> TunnelStatus.direct(NodeId.of(bits), bits))
                .toList();
    }

    @Test
    void reportsAllPeersFirstThenChangedAndRoundRobinPeers() {
        PeerStatusSampler sampler = new PeerStatusSampler();
        List<TunnelStatus> all = new ArrayList<>(reports(Heartbeat.MAX_PAIRS));
        assertEquals(all, sampler.next(all, false));

        all.set(20, TunnelStatus.direct(NodeId.of(20), 25L));
        assertEquals(all.subList(8, 16), sampler.next(all, false), "an aging handshake must not count as a change");

        all.set(1, TunnelStatus.relayed(NodeId.of(1), NodeId.of(2)));
        all.set(5, TunnelStatus.direct(NodeId.of(5), 0L));
        all.set(6, TunnelStatus.direct(NodeId.of(6), null));
        List<TunnelStatus> expected = new ArrayList<>(all.subList(16, 24));
        expected.addAll(List.of(all.get(1), all.get(5), all.get(6)));
        assertEquals(expected, sampler.next(all, false));
        assertEquals(all.subList(24, 32), sampler.next(all, false));
        assertEquals(all, sampler.next(all, true), "all peers must be reported after an idle period");
        assertEquals(List.of(), sampler.next(List.of(), false));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 33, 63, 64, 65, 128, 129, 999})
    void reportsNewPeersInFewestHeartbeatsAndAllPeersEachCycle(int count) {
        PeerStatusSampler sampler = new PeerStatusSampler();
        int minHeartbeats = (count + Heartbeat.MAX_PAIRS - 1) / Heartbeat.MAX_PAIRS;
        for (int heartbeats : List.of(
                minHeartbeats,
                Math.max(minHeartbeats, PeerStatusSampler.HEARTBEATS_PER_CYCLE),
                Math.max(minHeartbeats, PeerStatusSampler.HEARTBEATS_PER_CYCLE))) {
            Set<TunnelStatus> reported = new HashSet<>();
            for (int beat = 0; beat < heartbeats; beat++) {
                List<TunnelStatus> batch = sampler.next(reports(count), false);
                assertTrue(batch.size() <= Heartbeat.MAX_PAIRS);
                reported.addAll(batch);
            }
            assertEquals(count, reported.size());
        }
    }

    @Test
    void reportsAllPeersAfterMeshShrinks() {
        PeerStatusSampler sampler = new PeerStatusSampler();
        sampler.next(reports(500), false);
        sampler.next(reports(500), false);
        Set<TunnelStatus> reported = new HashSet<>();
        for (int beat = 0; beat < PeerStatusSampler.HEARTBEATS_PER_CYCLE; beat++) {
            reported.addAll(sampler.next(reports(40), false));
        }
        assertEquals(40, reported.size());
    }
}
