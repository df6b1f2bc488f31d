package io.wgfabric.agent.internal.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PeerStatusSamplerTest {
    private static List<TunnelStatus> reports(int count) {
        return LongStream.range(0, count)
                .mapToObj(bits -> TunnelStatus.direct(NodeId.of(bits), 1L).withMtu(bits % 2 == 0 ? 0 : 1320))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 31, 32, 33, 62, 63, 64, 129, 999})
    @Tag("slow")
    void managerLearnsExactlyTheActivePairs(int count) {
        AtomicLong nanos = new AtomicLong();
        NodePresenceTracker manager = new NodePresenceTracker(() -> Instant.EPOCH.plusNanos(nanos.incrementAndGet()));
        reports(count).forEach(report -> manager.recordHeartbeat(report.peer(), heartbeat(List.of())));
        NodeId self = NodeId.of(count);
        PeerStatusSampler sampler = new PeerStatusSampler();
        Random random = new Random(count);
        for (int percent : List.of(100, 90, 50, 0, 70, 95, 3, 100, 0)) {
            List<TunnelStatus> active = reports(count).stream()
                    .filter(report -> random.nextInt(100) < percent)
                    .toList();
            for (int sent = 0; sent <= active.size() / (Heartbeat.MAX_TUNNELS - 1); sent++) {
                manager.recordHeartbeat(self, heartbeat(sampler.next(active)));
            }
            assertEquals(active, manager.pairs(self));
        }
    }

    private static Heartbeat heartbeat(List<TunnelStatus> pairs) {
        return Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test")
                .tunnels(pairs)
                .build();
    }
}
