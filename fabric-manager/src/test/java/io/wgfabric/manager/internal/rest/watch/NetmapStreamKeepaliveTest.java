package io.wgfabric.manager.internal.rest.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.wire.KeepaliveMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class NetmapStreamKeepaliveTest {
    private static final long SECOND = 1_000_000_000L;

    private boolean responsive = true;
    private int sent;
    private long now;

    /** The times, in seconds, at which the node was confirmed alive. */
    private final List<Long> aliveAtSeconds = new ArrayList<>();

    private final NetmapStreamKeepalive prober = new NetmapStreamKeepalive(Timing.DEFAULT, () -> {
        sent++;
        return () -> responsive;
    });

    private void advanceSeconds(long seconds) {
        for (long i = 0; i < seconds; i++) {
            prober.tick(now, age -> aliveAtSeconds.add((now - age.toNanos()) / SECOND));
            now += SECOND;
        }
    }

    @Test
    void doesNotProbeUnlessRequested() {
        advanceSeconds(20);
        assertEquals(0, sent);
    }

    @Test
    void acknowledgedProbeAllowsIdleAndProvesLivenessAtSendTime() {
        assertFalse(prober.renewLease(KeepaliveMode.ACTIVE, now));
        advanceSeconds(12);
        assertTrue(prober.renewLease(KeepaliveMode.ACTIVE, now));
        assertEquals(List.of(0L, 5L, 10L), aliveAtSeconds);
    }

    @Test
    void idleNodeIsProbedLessOftenUntilItHasTraffic() {
        assertFalse(prober.renewLease(KeepaliveMode.IDLE, now));
        assertEquals(
                Duration.ofSeconds(5),
                prober.mode(now).interval(Timing.DEFAULT),
                "idle mode must wait for a gossip round");
        advanceSeconds(23);
        assertEquals(Duration.ofSeconds(8), prober.mode(now).interval(Timing.DEFAULT));
        assertTrue(prober.renewLease(KeepaliveMode.ACTIVE, now));
        advanceSeconds(9);
        assertEquals(List.of(0L, 8L, 16L, 23L, 25L, 30L), aliveAtSeconds);
    }

    @Test
    void unacknowledgedProbeDoesNotProveLiveness() {
        assertFalse(prober.renewLease(KeepaliveMode.ACTIVE, now));
        advanceSeconds(2);
        responsive = false;
        advanceSeconds(10);
        assertFalse(prober.renewLease(KeepaliveMode.ACTIVE, now));
        assertEquals(List.of(0L), aliveAtSeconds);
    }

    @Test
    void stopsProbingWhenHeartbeatsStop() {
        assertFalse(prober.renewLease(KeepaliveMode.ACTIVE, now));
        advanceSeconds(Duration.ofMinutes(5).toSeconds());
        assertEquals(100, aliveAtSeconds.get(aliveAtSeconds.size() - 1));
    }

    @Test
    void sparseProbesKeepTheirInterval() {
        assertFalse(prober.renewLease(KeepaliveMode.SPARSE, now));
        advanceSeconds(100);
        assertEquals(24, aliveAtSeconds.get(3) - aliveAtSeconds.get(2));
        assertTrue(prober.renewLease(KeepaliveMode.SPARSE, now));
    }
}
