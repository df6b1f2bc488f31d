package io.wgfabric.agent.paths;

import io.wgfabric.api.node.NodeEndpoints;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The path state of one peer, carried from one {@link PeerPathEvaluation} to the next. Not thread-safe. */
final class PeerPathState {
    final PathFailureDetector liveness;

    /** When the direct path was abandoned, or null if it never was or has been restored. */
    @Nullable Instant lostAt;

    /** Whether one end could reach the other without hole punching in the previous evaluation. */
    boolean reachable;

    boolean abandonedByPeer;

    /** When the peer last had a direct session. */
    Instant lastConnected;

    boolean direct;

    /** The last handshake over a path that has since failed. Sessions that are no newer are ignored. */
    Instant deadHandshake = Instant.MIN;

    List<NodeEndpoints> endpoints = List.of();
    Instant attemptStart = Instant.MIN;

    PeerPathState(Instant now) {
        liveness = new PathFailureDetector(now);
        lastConnected = now;
    }
}
