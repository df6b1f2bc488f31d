package io.wgfabric.agent.paths;

import io.wgfabric.api.net.Address;
import io.wgfabric.core.access.ClusterServices;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.util.Collection;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Notifies peers when this node changes its network path. This happens through the tunnel, when the node abandons a
 * direct path or changes its endpoint. It also receives their notifications. Each signal is one byte. A <em>leave</em>
 * signal means that the sender is abandoning an unresponsive direct path. A path can fail in one direction only, and
 * the end that still receives traffic would otherwise notice seconds later. An <em>announce</em> signal needs no
 * receiver, because WireGuard learns the sender's new endpoint from any packet.
 *
 * <p>WireGuard authenticates the sender, and a signal affects only the sender's own path. A lost or blocked signal
 * causes only a short delay. Non-blocking; not thread-safe.
 */
public final class PeerPathChangeNotifier implements AutoCloseable {
    /** The UDP port for path change notifications, bound only to this node's overlay address. */
    public static final int PORT = ClusterServices.PATH_SIGNAL_PORT;

    private static final Logger LOGGER = System.getLogger(PeerPathChangeNotifier.class.getName());
    private static final byte LEAVE = 1;
    private static final byte ANNOUNCE = 2;
    private static final int BUFFER_BYTES = 64;

    /** The maximum number of path change notifications to read per call. */
    private static final int MAX_BATCH = 1_000;

    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    private @Nullable DatagramChannel channel;
    private @Nullable Address boundAddress;

    /**
     * Returns the peers that reported abandoning their direct path to this node. Covers the reports since the last
     * call. Listens on the given address.
     */
    public Set<Address> receiveLeaves(Address localAddress) {
        Set<Address> senders = new TreeSet<>();
        try {
            DatagramChannel socket = ensureBound(localAddress);
            for (int i = 0; i < MAX_BATCH; i++) {
                buffer.clear();
                if (!(socket.receive(buffer) instanceof InetSocketAddress from)) {
                    return senders;
                }
                if (buffer.position() == 1 && buffer.get(0) == LEAVE) {
                    senders.add(Address.of(from.getAddress()));
                }
            }
        } catch (IOException e) {
            String message = "Cannot listen on {0} for peers reporting a broken direct connection to this node;"
                    + " failover may be slower: {1}";
            LOGGER.log(Level.DEBUG, message, localAddress, e.getMessage());
            close();
        }
        return senders;
    }

    /** Notifies peers that this node is closing its direct connections to them. Call it before closing them. */
    public void sendLeave(Collection<Address> nodes) {
        send(LEAVE, nodes);
    }

    /** Announces this node's current endpoint to the given peers. WireGuard learns the endpoint from the packet. */
    public void sendAnnounce(Collection<Address> nodes) {
        send(ANNOUNCE, nodes);
    }

    private void send(byte signal, Collection<Address> nodes) {
        DatagramChannel socket = channel;
        if (socket == null) {
            return;
        }
        for (Address node : nodes) {
            try {
                socket.send(ByteBuffer.wrap(new byte[] {signal}), new InetSocketAddress(node.toInetAddress(), PORT));
            } catch (IOException e) {
                String message = "Cannot notify peer {0} that the network path to it has changed: {1}";
                LOGGER.log(Level.DEBUG, message, node, e.getMessage());
            }
        }
    }

    private DatagramChannel ensureBound(Address localAddress) throws IOException {
        DatagramChannel socket = channel;
        if (socket != null && Objects.equals(localAddress, boundAddress)) {
            return socket;
        }
        close();
        DatagramChannel opened =
                DatagramChannel.open(localAddress.isV4() ? StandardProtocolFamily.INET : StandardProtocolFamily.INET6);
        channel = opened;
        opened.configureBlocking(false);
        opened.bind(new InetSocketAddress(localAddress.toInetAddress(), PORT));
        boundAddress = localAddress;
        return opened;
    }

    @Override
    public void close() {
        DatagramChannel socket = channel;
        channel = null;
        boundAddress = null;
        if (socket != null) {
            try {
                socket.close();
            } catch (IOException e) {
                LOGGER.log(Level.DEBUG, "Failed to close the UDP socket for peer notifications: {0}", e.getMessage());
            }
        }
    }
}
