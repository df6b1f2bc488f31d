package io.wgfabric.agent.paths;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The result of pinging a node.
 *
 * @param lost the current number of consecutive lost pings
 * @param roundTrip the round-trip time of the last successful ping, or null if there was none
 */
public record PingResult(int lost, @Nullable Duration roundTrip) {
    /** The result for a node that has not been pinged yet. */
    public static final PingResult NONE = new PingResult(0, null);
}
