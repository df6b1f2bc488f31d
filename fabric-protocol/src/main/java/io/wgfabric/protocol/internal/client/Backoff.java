package io.wgfabric.protocol.internal.client;

import io.wgfabric.api.ApiProblemType;
import io.wgfabric.protocol.internal.Timing;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Computes the delays between attempts to reach the managers. Each is random between zero and a ceiling that doubles
 * (full jitter), so clients that fail together do not retry together. Not thread-safe.
 */
public final class Backoff {
    private static final Duration INITIAL_CEILING = Duration.ofMillis(200);

    /** A refused connection costs a manager nothing, so the nodes of a small cluster retry often. */
    private static final Duration MAX_CEILING = Duration.ofSeconds(4);

    private Duration ceiling = INITIAL_CEILING;
    private boolean hasSeenOverload;

    /** Returns the next delay after an ordinary failure. */
    public Duration next() {
        return nextWithin(INITIAL_CEILING, MAX_CEILING);
    }

    /** Returns the next delay before retrying an external server, which may be down for a long time. */
    public Duration nextUpTo(Duration maxCeiling) {
        return nextWithin(INITIAL_CEILING, maxCeiling);
    }

    /** Returns the next delay after a failed request. It is at least the time that the manager asked for. */
    public Duration next(ControlPlaneException failure) {
        return next(failure, 0);
    }

    /** Like {@link #next(ControlPlaneException)}, for a request that all nodes of the cluster may be retrying. */
    public Duration next(ControlPlaneException failure, int clusterSize) {
        Duration jitter;
        if (failure.is(ApiProblemType.OVERLOADED)) {
            if (!hasSeenOverload) {
                // The length of an outage says nothing about the overload after it, in which many nodes get through.
                ceiling = Timing.reconnectSpread(clusterSize).dividedBy(2);
                hasSeenOverload = true;
            }
            jitter = nextWithin(MAX_CEILING.multipliedBy(2), Timing.maxRetryDelay(clusterSize));
        } else if (failure.is(ApiProblemType.NODE_QUARANTINED) || failure.is(ApiProblemType.NODE_EXPIRED)) {
            jitter = nextWithin(INITIAL_CEILING, Timing.MAX_RETRY_DELAY);
        } else {
            // The first retry must still meet the presence deadline, in case only this connection has failed.
            jitter = nextWithin(
                    Timing.slack(clusterSize),
                    Collections.max(List.of(MAX_CEILING, Timing.reconnectSpread(clusterSize))));
        }
        return failure.retryAfter().plus(jitter);
    }

    private Duration nextWithin(Duration minCeiling, Duration maxCeiling) {
        long nanos = Math.max(minCeiling.toNanos(), Math.min(ceiling.toNanos(), maxCeiling.toNanos()));
        ceiling = Duration.ofNanos(2 * nanos);
        return Duration.ofNanos(ThreadLocalRandom.current().nextLong(nanos));
    }

    /** Starts again with short delays, because an attempt has succeeded. */
    public void reset() {
        hasSeenOverload = false;
        ceiling = INITIAL_CEILING;
    }
}
