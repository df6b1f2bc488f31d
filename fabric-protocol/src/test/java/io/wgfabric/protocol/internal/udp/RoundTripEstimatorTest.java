package io.wgfabric.protocol.internal.udp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class RoundTripEstimatorTest {
    private final RoundTripEstimator estimator = new RoundTripEstimator();

    @Test
    void followsRfc6298() {
        assertEquals(OptionalLong.empty(), estimator.timeoutMillis(-1));
        estimator.record(100, 0);
        assertEquals(OptionalLong.of(100 + 4 * 50), estimator.timeoutMillis(0));
        estimator.record(310, 0);
        assertEquals(OptionalLong.of(126 + 4 * 90), estimator.timeoutMillis(0));
    }

    @Test
    void recoversFromALongPause() {
        estimator.record(1, 0);
        estimator.record(200_000, 0);
        assertEquals(OptionalLong.of(RoundTripEstimator.MAX_TIMEOUT_MILLIS), estimator.timeoutMillis(0));
        for (int i = 0; i < 25; i++) {
            estimator.record(1, 0);
        }
        assertTrue(estimator.timeoutMillis(0).orElseThrow() < 250);
    }

    @Test
    void startsOverAfterAGapInTheMeasurements() {
        estimator.record(1_000, 0);
        assertEquals(OptionalLong.empty(), estimator.timeoutMillis(RoundTripEstimator.LIFETIME_MILLIS));
        estimator.record(10, RoundTripEstimator.LIFETIME_MILLIS);
        assertEquals(OptionalLong.of(30), estimator.timeoutMillis(RoundTripEstimator.LIFETIME_MILLIS));
    }
}
