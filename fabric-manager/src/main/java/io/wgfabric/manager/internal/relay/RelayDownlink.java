package io.wgfabric.manager.internal.relay;

import io.netty.buffer.ByteBuf;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.protocol.internal.relay.RelayFrame;
import io.wgfabric.protocol.internal.udp.UdpSocket;
import java.net.InetSocketAddress;

/** The transport over which the relay sends frames to one node. Confined to the relay's event loop. */
sealed interface RelayDownlink permits RelayDownlink.Udp, HttpDownlink {
    /** Sends a frame, or returns false if it is dropped. */
    boolean send(InterfaceSlot slot, long source, ByteBuf payload);

    /** @param socket the socket on which the node registered, so that frames come from the address that it expects */
    record Udp(UdpSocket socket, InetSocketAddress node) implements RelayDownlink {
        @Override
        public boolean send(InterfaceSlot slot, long source, ByteBuf payload) {
            RelayFrame.write(socket.append(node, RelayFrame.size(payload)), slot, source, payload);
            return true;
        }
    }
}
