package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.net.Address;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The messages with which an operator makes one node ping another through their tunnel. */
public final class ProbeMessages {
    private ProbeMessages() {}

    /**
     * A request to make a node ping a peer.
     *
     * @param peer the name or ID of the node to ping
     */
    public record ProbeRequest(String peer) {
        public ProbeRequest {
            Objects.requireNonNull(peer);
        }
    }

    /** A manager's instruction on a node's watch stream. It is repeated with the same ID until the result arrives. */
    public record ProbeInstruction(long id, NodeId peer, Address address) {
        public ProbeInstruction {
            Objects.requireNonNull(peer);
            Objects.requireNonNull(address);
        }
    }

    /**
     * A node's report on a ping that a manager asked for.
     *
     * @param id the ID of the probe on the watch stream
     * @param reachable whether the peer answered the ping
     * @param tunnel the tunnel after the ping; null if the node has no report on it
     */
    @SentByAgent
    public record ProbeResult(
            long id, boolean reachable, @Nullable TunnelStatus tunnel) {}
}
