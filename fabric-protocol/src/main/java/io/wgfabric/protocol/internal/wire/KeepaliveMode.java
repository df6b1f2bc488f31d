package io.wgfabric.protocol.internal.wire;

import io.wgfabric.protocol.internal.Timing;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * How a manager keeps a watch stream alive. Each keepalive line names the current mode, as in {@code {"ping":"idle"}},
 * so that both ends use the same interval of the {@link Timing}.
 */
public enum KeepaliveMode {
    /** The node is not probed, so only its heartbeats show that it is alive. Every stream starts in this mode. */
    BASIC,
    /** The node is probed, and has an active tunnel. */
    ACTIVE,
    /** The node is probed less often. It has no active tunnel, so its failure affects no traffic. */
    IDLE,

    /** The node is idle in a {@linkplain Timing#LARGE_CLUSTER large cluster}, where probes are most of a manager's work. */
    SPARSE;

    private final String line = "{\"ping\":\"" + name().toLowerCase(Locale.ROOT) + "\"}";

    /** Returns the mode that a line of the stream names, if any. Most lines are keepalives, and need no JSON parser. */
    public static Optional<KeepaliveMode> ofLine(String text) {
        return Stream.of(values()).filter(mode -> mode.line.equals(text)).findFirst();
    }

    /** Returns the keepalive line, without a line break. */
    public String line() {
        return line;
    }

    /** Returns the longest time until the manager sends the next line. */
    public Duration interval(Timing timing) {
        return switch (this) {
            case BASIC -> timing.keepaliveInterval();
            case ACTIVE -> timing.activeProbeInterval();
            case IDLE -> timing.idleProbeInterval();
            case SPARSE -> timing.sparseProbeInterval();
        };
    }

    /** Returns how long the agent waits for the next line before it moves to another manager. */
    public Duration readTimeout(Timing timing) {
        return interval(timing).plus(this == BASIC ? Timing.RESPONSE_TIMEOUT : Timing.PROBE_MARGIN);
    }
}
