package io.wgfabric.protocol.internal.udp;

import java.util.OptionalLong;

/**
 * Derives a timeout from measured round-trip times, as TCP does (RFC 6298 section 2). A round trip includes the time
 * that both ends wait for a CPU, so retries slow down on a saturated host instead of adding to its load.
 *
 * <p>The caller applies its own lower bound and backoff. Performs no I/O; times are monotonic milliseconds. Not
 * thread-safe.
 */
public final class RoundTripEstimator {
    /** Also bounds each measurement, so that a process that was paused does not distort the estimate for long. */
    static final long MAX_TIMEOUT_MILLIS = 5_000;

    /** How long an estimate lasts without a new measurement. The load that it reflects may have ended since. */
    static final long LIFETIME_MILLIS = 20_000;

    // SRTT and RTTVAR.
    private double smoothedMillis;
    private double variationMillis;

    private long expiresAt = Long.MIN_VALUE;

    /** Records the time from a request to its response. The request must not have been sent twice (section 3). */
    public void record(long roundTripMillis, long now) {
        double sample = Math.min(roundTripMillis, MAX_TIMEOUT_MILLIS);
        if (now >= expiresAt) {
            smoothedMillis = sample;
            variationMillis = sample / 2;
        } else {
            variationMillis += (Math.abs(smoothedMillis - sample) - variationMillis) / 4;
            smoothedMillis += (sample - smoothedMillis) / 8;
        }
        expiresAt = now + LIFETIME_MILLIS;
    }

    /** Returns the time after which a response is overdue (RTO), or empty if there is no recent measurement. */
    public OptionalLong timeoutMillis(long now) {
        return now >= expiresAt
                ? OptionalLong.empty()
                : OptionalLong.of(Math.min(Math.round(smoothedMillis + 4 * variationMillis), MAX_TIMEOUT_MILLIS));
    }
}
