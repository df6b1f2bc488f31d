package io.wgfabric.agent.internal.paths;

import io.wgfabric.api.net.Endpoint;
import io.wgfabric.protocol.internal.udp.UdpEventLoop;
import org.jspecify.annotations.Nullable;

/**
 * The state of a connection, as the event loop publishes it to the reconcile thread.
 *
 * @param proxy the loopback socket that receives WireGuard's packets unless the path is direct
 * @param observed the {@linkplain PathInput#directEndpoint direct endpoint} that WireGuard had in the last observation
 *     that the state reflects, or null
 * @param reducedMtu see {@link PeerConnection#reducedMtu}
 */
record ConnectionSnapshot(
        PathState state, Endpoint proxy, @Nullable Endpoint observed, int reducedMtu) {
    boolean isIdle() {
        return state.phase() == PathPhase.IDLE;
    }

    /** Returns the time since the phase and path were entered. */
    long millisInPhase() {
        return UdpEventLoop.nowMillis() - state.since();
    }
}
