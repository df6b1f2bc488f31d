package io.wgfabric.agent.paths;

import io.wgfabric.api.NodeEndpoints;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The memory of a pair, which one {@link Round} leaves for the next. Confined to one thread. */
final class Pair {
    final PathPulse pulse;

    /** When the direct path was given up; null if it never was, or once it is back. */
    @Nullable Instant fell;

    /** Whether one end could reach the other without hole punching in the previous round. */
    boolean reachable;

    boolean leftByOther;

    /** The last time at which there was a session, for a pair that shall be direct. */
    Instant met;

    boolean direct;

    /** Sessions whose handshake is not later than this do not count: their path was dead. */
    Instant closed = Instant.MIN;

    List<NodeEndpoints> reach = List.of();
    Instant tried = Instant.MIN;

    Pair(Instant now) {
        pulse = new PathPulse(now);
        met = now;
    }
}
