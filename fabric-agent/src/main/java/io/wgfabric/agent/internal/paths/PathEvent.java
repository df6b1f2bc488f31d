package io.wgfabric.agent.internal.paths;

import io.wgfabric.api.net.Endpoint;
import org.jspecify.annotations.Nullable;

/** An input of the {@link PathStateMachine}. */
sealed interface PathEvent {
    /** A data packet for or from the peer has reached the agent. */
    record PacketSeen() implements PathEvent {}

    /** WireGuard has started a handshake. The next checks carry its initiation. */
    record HandshakeStarted() implements PathEvent {}

    /** The time for the next check has come. */
    record CheckDue() implements PathEvent {}

    /** This node's addresses, the peer's candidates or the available relays have changed. */
    record NetworkChanged() implements PathEvent {}

    record CheckReceived(NetworkPath path, ConnectivityCheck.Purpose purpose) implements PathEvent {}

    record CheckAnswered(NetworkPath path) implements PathEvent {}

    /** A path has answered that the {@link PathQualityMonitor} prefers to the selected one. */
    record BetterPathAnswered(NetworkPath path) implements PathEvent {}

    /**
     * A busy node has sampled WireGuard's counters for the peer.
     *
     * @param traffic whether more than a keepalive was sent or received since the previous sample or read
     * @param sentBytes the bytes sent since the previous sample
     * @param becameOneWay whether WireGuard has begun to send data without receiving anything
     */
    record TrafficSampled(boolean traffic, long sentBytes, boolean becameOneWay) implements PathEvent {}

    /**
     * WireGuard's counters for the peer have been read.
     *
     * @param traffic whether more than a keepalive was sent or received since the previous sample or read
     * @param received whether anything was received since the previous read
     * @param endpoint WireGuard's endpoint for the peer, or null if that is the agent
     */
    record CountersRead(
            boolean traffic, boolean received, @Nullable Endpoint endpoint) implements PathEvent {}
}
