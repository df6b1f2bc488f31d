package io.wgfabric.agent.internal.relay;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.TextEnum;
import io.wgfabric.api.net.Endpoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of this node's session with one manager's relay.
 *
 * @param reflexive this node's WireGuard endpoint as the relay sees it; null unless the transport is UDP
 */
public record RelayStatus(
        NodeId node, Transport transport, @Nullable Endpoint reflexive) {
    public enum Transport implements TextEnum {
        /** The relay is not reachable. */
        NONE,
        UDP,
        /** HTTP requests to the manager's HTTPS port, because UDP is blocked. */
        TLS
    }

    /** Returns whether there are relays, and none of them is reachable. */
    public static boolean allUnreachable(List<RelayStatus> relays) {
        return !relays.isEmpty() && relays.stream().allMatch(relay -> relay.transport == Transport.NONE);
    }
}
