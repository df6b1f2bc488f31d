package io.wgfabric.protocol.internal.client;

import io.wgfabric.api.ProblemType;
import io.wgfabric.protocol.internal.wire.Lease;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Computes the delays between attempts to reach the managers. Each is random between zero and a ceiling that doubles
 * (full jitter), so clients that fail together do not retry together. Not thread-safe.
 */
public final class Backoff {
    /** The longest delay after an overload or an exclusion, unless the node's {@link Lease#spread} is longer. */
    static final Duration MAX_DELAY = Duration.ofSeconds(30);

    private static final Duration INITIAL_CEILING = Duration.ofMillis(200);

    /** A refused connection costs a manager nothing, so the nodes of a small cluster retry often. */
    private static final Duration MAX_CEILING = Duration.ofSeconds(4);

    private Duration ceiling = INITIAL_CEILING;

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
        return next(failure, Lease.INITIAL);
    }

    /** Like {@link #next()}, after a failure that all nodes of the cluster may have seen. */
    public Duration next(Lease lease) {
        return nextWithin(lease.slack(), max(MAX_CEILING, lease.spread()));
    }

    /** Like {@link #next(ControlPlaneException)}, for a request that all nodes of the cluster may be retrying. */
    public Duration next(ControlPlaneException failure, Lease lease) {
        Duration jitter;
        if (failure.is(ProblemType.OVERLOADED)) {
            jitter = nextWithin(MAX_CEILING.multipliedBy(2), max(MAX_DELAY, lease.spread()));
        } else if (failure.is(ProblemType.NODE_QUARANTINED) || failure.is(ProblemType.NODE_EXPIRED)) {
            jitter = nextUpTo(MAX_DELAY);
        } else {
            jitter = next(lease);
        }
        return failure.retryAfter().plus(jitter);
    }

    private static Duration max(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? b : a;
    }

    private Duration nextWithin(Duration minCeiling, Duration maxCeiling) {
        long nanos = Math.max(minCeiling.toNanos(), Math.min(ceiling.toNanos(), maxCeiling.toNanos()));
        ceiling = Duration.ofNanos(2 * nanos);
        return Duration.ofNanos(ThreadLocalRandom.current().nextLong(nanos));
    }

    /** Starts again with short delays, because an attempt has succeeded. */
    public void reset() {
        ceiling = INITIAL_CEILING;
    }
}
