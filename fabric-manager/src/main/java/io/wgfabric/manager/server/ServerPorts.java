package io.wgfabric.manager.server;

import io.wgfabric.agent.wireguard.NetworkConfigException;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/** Checks that ports are free, before anything is written. */
public final class ServerPorts {
    private ServerPorts() {}

    /** @throws IOException if a port is taken or must not be used; the message says which one and what to do */
    static void check(Settings settings, Front front) throws IOException {
        checkOwn(settings, front);
        if (settings.tunnel()) {
            try {
                io.wgfabric.agent.UdpPorts.requireFreeWireGuard(settings.wireguardPort(), settings.sparePort());
            } catch (NetworkConfigException e) {
                throw new IOException(e.getMessage(), e);
            }
        }
    }

    /** Checks the port of the REST interface, for a server that is about to listen there. */
    public static void checkRest(Settings settings) throws IOException {
        tcp(bind(settings), settings.port(), "--port");
    }

    private static InetAddress bind(Settings settings) throws IOException {
        try {
            return InetAddress.getByName(settings.bind());
        } catch (IOException e) {
            throw new IOException("the address '" + settings.bind() + "' is not known; choose another --bind", e);
        }
    }

    /** Checks only the ports of this process itself, since the interfaces keep theirs while it does not run. */
    static void checkOwn(Settings settings, Front front) throws IOException {
        front.check(settings);
        InetAddress bind = bind(settings);
        tcp(bind, settings.replicationPort(), "--replication-port");
        if (settings.stunPort() != 0) {
            udp(bind, settings.stunPort());
        }
    }

    private static void udp(InetAddress bind, int port) throws IOException {
        try (DatagramSocket socket = new DatagramSocket(null)) {
            socket.bind(new InetSocketAddress(bind, port));
        } catch (IOException e) {
            throw new IOException(
                    "UDP port " + port + " cannot be had (" + e.getMessage()
                            + "); choose another with --stun-port, or 0 to do without STUN",
                    e);
        }
    }

    private static void tcp(InetAddress bind, int port, String option) throws IOException {
        try (ServerSocket socket = new ServerSocket()) {
            // The server itself does this too: a port whose last connections linger is free.
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(bind, port));
        } catch (IOException e) {
            throw new IOException(
                    "TCP port " + port + " cannot be had (" + e.getMessage() + "); choose another with " + option, e);
        }
    }
}
