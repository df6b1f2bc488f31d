package io.wgfabric.agent.internal.system;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ReconcileSchedulerTest {
    private static final Duration POLL_DELAY = Duration.ofMillis(60);

    private static Duration throttle(long elapsedMillis, long previousMillis) {
        return ReconcileScheduler.throttle(
                POLL_DELAY, Duration.ofMillis(elapsedMillis), Duration.ofMillis(previousMillis), false);
    }

    @Test
    void fastPassesAndSingleSlowPassAreNotThrottled() {
        assertEquals(POLL_DELAY, throttle(7, 9));
        assertEquals(POLL_DELAY, throttle(900, 0));
        assertEquals(POLL_DELAY, throttle(5, 900));
    }

    @Test
    void throttlesPassesOnOverloadedHost() {
        assertEquals(Duration.ofMillis(3_200), throttle(400, 900));
        assertEquals(Duration.ofSeconds(5), throttle(9_000, 8_000));
    }

    @Test
    void throttlesUrgentWorkLess() {
        Duration slow = Duration.ofMillis(400);
        assertEquals(Duration.ofMillis(800), ReconcileScheduler.throttle(POLL_DELAY, slow, slow, true));
    }

    @Test
    void neverShortensRequestedDelay() {
        Duration idleDelay = Duration.ofSeconds(20);
        assertEquals(
                idleDelay, ReconcileScheduler.throttle(idleDelay, Duration.ofSeconds(3), Duration.ofSeconds(3), false));
    }
}
