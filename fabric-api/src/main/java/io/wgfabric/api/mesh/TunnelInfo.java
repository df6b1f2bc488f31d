package io.wgfabric.api.mesh;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.net.RelayTransport;
import io.wgfabric.api.internal.net.TunnelPath;
import io.wgfabric.api.internal.schema.TextOf;
import org.jspecify.annotations.Nullable;

/**
 * The status of a tunnel between a pair of nodes. One of the two nodes reports it.
 *
 * @param node the ID of the peer at the other end
 * @param name the name of the peer at the other end
 * @param path how packets reach the peer
 * @param via the relay or hub; absent for other paths
 * @param handshakeSeconds the age of the latest handshake; absent unless the path is direct
 * @param transport the protocol between the reporting node and the relay; absent unless relayed
 * @param mtu the overlay MTU discovered for the path, in bytes; absent unless it is lower than that of the interface
 */
public record TunnelInfo(
        NodeId node,
        NodeName name,
        @TextOf(TunnelPath.class) String path,
        @Nullable NodeName via,
        @Nullable Long handshakeSeconds,
        @TextOf(RelayTransport.class) @Nullable String transport,
        @Nullable Integer mtu) {}
