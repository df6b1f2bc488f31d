package io.wgfabric.agent.internal.paths;

import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.udp.UdpEventLoop;
import io.wgfabric.protocol.internal.udp.UdpSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * The agent's use of one WireGuard interface's UDP port. It is a socket on a port of its own, which the host
 * presents to the network as WireGuard's. Checks thus test the very NAT mappings and firewall rules that WireGuard's
 * packets meet. Confined to the event loop.
 */
final class SharedPort {
    /** The agent's ports lie above Linux's ephemeral range, which contains WireGuard's and other fixed ports. */
    private static final int FIRST_PORT = 61_000;

    private static final int PORT_COUNT = 4_000;
    private static final int FIRST_UNPRIVILEGED_PORT = 1_024;
    private static final int BIND_ATTEMPTS = 40;

    private final UdpEventLoop loop;
    private final UdpSocket.Receiver receiver;
    private final UdpSocket wildcard;
    private final Map<Address, UdpSocket> aliases = new HashMap<>();

    SharedPort(UdpEventLoop loop, UdpSocket wildcard, UdpSocket.Receiver receiver) {
        this.loop = loop;
        this.receiver = receiver;
        this.wildcard = wildcard;
    }

    /**
     * Binds a free port of the agent's range, or else any unprivileged port, because a local user can occupy that range.
     *
     * @param address null for the wildcard address
     * @param preferredPort the port to try first, or 0
     */
    static UdpSocket bind(
            UdpEventLoop loop,
            @Nullable InetAddress address,
            int preferredPort,
            Set<Integer> reservedPorts,
            UdpSocket.Receiver receiver)
            throws IOException {
        IOException failure = new IOException("no UDP port is free");
        for (int attempt = 0; attempt < BIND_ATTEMPTS; attempt++) {
            int lowest = attempt < BIND_ATTEMPTS / 2 ? FIRST_PORT : FIRST_UNPRIVILEGED_PORT;
            int port = attempt == 0 && preferredPort != 0
                    ? preferredPort
                    : ThreadLocalRandom.current().nextInt(lowest, FIRST_PORT + PORT_COUNT);
            try {
                if (!reservedPorts.contains(port)) {
                    return UdpSocket.bind(loop, new InetSocketAddress(address, port), receiver);
                }
            } catch (IOException e) {
                failure = e;
            }
        }
        throw failure;
    }

    UdpSocket wildcard() {
        return wildcard;
    }

    /** Returns the given socket if it is still one of this port's, and otherwise the wildcard socket. */
    UdpSocket prefer(@Nullable UdpSocket socket) {
        return socket != null && aliases.containsValue(socket) ? socket : wildcard;
    }

    /** Sets the addresses at which peers contact this node, from which the responses must come. */
    void setAddresses(List<Address> addresses) {
        for (Address removed : List.copyOf(aliases.keySet())) {
            if (!addresses.contains(removed)) {
                Objects.requireNonNull(aliases.remove(removed)).close();
            }
        }
        for (Address address : addresses) {
            if (!aliases.containsKey(address)) {
                wildcard.bindAlias(loop, address, receiver).ifPresent(socket -> aliases.put(address, socket));
            }
        }
    }
}
