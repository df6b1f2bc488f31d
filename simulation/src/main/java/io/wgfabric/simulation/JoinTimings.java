package io.wgfabric.simulation;

import io.wgfabric.api.net.Address;
import java.time.Duration;
import java.util.Map;

/**
 * The time that a new node took to reach each stage of its join, measured from process start. All times come from one
 * clock on the node's machine, so they exclude Docker and test overhead. The resolution is 0.1 s for the first two
 * seconds and 0.3 s after that.
 *
 * @param admitted the time until the node stored its certificate
 * @param handshake the time until its first WireGuard handshake
 * @param firstReplies the time until the first ping reply from each target over the overlay
 */
public record JoinTimings(Duration admitted, Duration handshake, Map<Address, Duration> firstReplies) {

    public JoinTimings {
        firstReplies = Map.copyOf(firstReplies);
    }

    /** Returns the time until the first ping reply from any target. */
    public Duration firstPing() {
        return firstReplies.values().stream().min(Duration::compareTo).orElseThrow();
    }
}
