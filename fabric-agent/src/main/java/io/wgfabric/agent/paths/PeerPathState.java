package io.wgfabric.agent.paths;

import io.wgfabric.api.node.NodeEndpoints;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The per-peer state for choosing between a direct and a relayed path. Not thread-safe. */
final class PeerPathState {
    final PathFailureDetector liveness;

    /** The time when the direct path was abandoned. Null if that never happened or the path was restored. */
    @Nullable Instant lostAt;

    /**
     * Whether a direct connection is possible without NAT hole punching. Either direction suffices. Updated at each
     * path selection.
     */
    boolean reachable;

    boolean abandonedByPeer;

    /** When the peer last had a direct session. */
    Instant lastConnected;

    boolean direct;

    /**
     * The time of the last WireGuard handshake before the path to the peer failed. Sessions that are no newer are
     * ignored.
     */
    Instant deadHandshake = Instant.MIN;

    List<NodeEndpoints> endpoints = List.of();
    Instant attemptStart = Instant.MIN;

    PeerPathState(Instant now) {
        liveness = new PathFailureDetector(now);
        lastConnected = now;
    }
}
