package io.wgfabric.manager.internal.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.protocol.internal.Timing;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ClonedNodeDetectorTest {
    private static final NodeId NODE = NodeId.of(7);
    private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(5);

    private final AtomicLong nanos = new AtomicLong(1);
    private final ClonedNodeDetector detector = new ClonedNodeDetector(nanos::get, Timing.DEFAULT);

    private void heartbeat(String instanceId, String address) {
        nanos.addAndGet(HEARTBEAT_INTERVAL.toNanos());
        detector.onHeartbeat(NODE, instanceId, address);
    }

    @Test
    void restartOrAddressChangeIsNotAClone() {
        for (String instanceId : new String[] {"a", "a", "b", "b", "c"}) {
            heartbeat(instanceId, "10.0.0." + (int) instanceId.charAt(0));
            assertEquals(Optional.empty(), detector.warningFor(NODE), instanceId);
        }
        detector.onHeartbeat(NODE, null, "10.0.0.9");
        assertEquals(Optional.empty(), detector.warningFor(NODE));
    }

    @Test
    void reportsAlternatingAgentsUntilOneStops() {
        heartbeat("a", "10.0.0.5");
        heartbeat("b", "10.0.0.9");
        heartbeat("a", "10.0.0.5");
        String warning = detector.warningFor(NODE).orElseThrow();
        assertTrue(warning.startsWith("runs in two places, 10.0.0.5 and 10.0.0.9, "), warning);
        heartbeat("b", "10.0.0.9");
        assertEquals(
                warning,
                detector.warningFor(NODE).orElseThrow(),
                "warning must not depend on which agent sent the last heartbeat");
        for (int i = 0; i < 25; i++) {
            heartbeat("b", "10.0.0.9");
        }
        assertEquals(Optional.empty(), detector.warningFor(NODE));
    }
}
