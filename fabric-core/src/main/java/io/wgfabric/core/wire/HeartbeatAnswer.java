package io.wgfabric.core.wire;

import io.wgfabric.api.Endpoint;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Prefix;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The answer to a heartbeat.
 *
 * @param seen the endpoint of the node's WireGuard on the main plane, as this manager's own one sees it; null if the
 *     two have no session
 * @param duty null for a node whose work no other one would take over
 * @param rest whether the node's watch stream now shows this manager that the node is there, so that it may leave out
 *     heartbeats that say nothing new; null if the node did not ask for that
 */
public record HeartbeatAnswer(
        @Nullable Endpoint seen,
        @Nullable Duty duty,
        @Nullable Boolean rest) {
    /**
     * Asks a node for a heartbeat each second, with {@link Heartbeat.Carrying}.
     *
     * @param networks those that it shares with another router
     * @param calls the devices of a gateway that has gone; this one shall begin a handshake with them
     */
    public record Duty(List<Prefix> networks, List<Call> calls) {}

    /** A device, and the endpoint at which it was last seen. */
    public record Call(NodeId device, Endpoint endpoint) {}
}
