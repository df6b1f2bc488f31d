package io.wgfabric.simulation;

import io.wgfabric.simulation.internal.machine.Durations;
import java.time.Duration;
import java.util.List;

/** The packet loss statistics of a continuous ping. Pings still in flight at the end do not count as sent. */
public record PingStats(int sent, int lost, Duration longestOutage) {

    /** Combines the statistics of two pings, such as those of both directions. */
    public PingStats plus(PingStats other) {
        return new PingStats(
                sent + other.sent, lost + other.lost, Durations.max(List.of(longestOutage, other.longestOutage)));
    }

    @Override
    public String toString() {
        return lost + " of " + sent + " packets lost"
                + (lost == 0 ? "" : ", longest outage " + Durations.format(longestOutage));
    }
}
