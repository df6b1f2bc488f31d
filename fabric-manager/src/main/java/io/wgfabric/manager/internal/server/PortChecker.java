package io.wgfabric.manager.internal.server;

import io.wgfabric.api.internal.remedy.RemediableIOException;
import io.wgfabric.api.internal.remedy.RemedyAction;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import io.wgfabric.protocol.internal.system.UdpPortAvailabilityChecker;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/** Checks that a manager's ports are available before any state is written. */
public final class PortChecker {
    private PortChecker() {}

    static void checkWireGuardPorts(ServerSettings settings) throws IOException {
        try {
            UdpPortAvailabilityChecker.requireFreeWireGuard(settings.wireguardPort(), settings.sparePort());
        } catch (NetworkConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    public static void checkApiPort(ServerSettings settings) throws IOException {
        requireFreeTcp(bindAddress(settings), settings.port(), RemedyAction.SET_API_PORT);
    }

    private static InetAddress bindAddress(ServerSettings settings) throws IOException {
        try {
            return InetAddress.getByName(settings.bind());
        } catch (IOException e) {
            throw new RemediableIOException(
                    "cannot resolve bind address '" + settings.bind() + "'; set another",
                    RemedyAction.SET_BIND_ADDRESS.with(),
                    e);
        }
    }

    /**
     * Checks that the manager's ports are free. Skips the WireGuard ports, which stay bound while the manager is
     * stopped.
     */
    static void checkProcessPorts(ServerSettings settings, ManagerDependencies environment) throws IOException {
        environment.frontend().check(settings);
        InetAddress bind = bindAddress(settings);
        if (environment.logFactory().usesReplicationPort()) {
            requireFreeTcp(bind, settings.replicationPort(), RemedyAction.SET_REPLICATION_PORT);
        }
    }

    private static void requireFreeTcp(InetAddress bind, int port, RemedyAction remedy) throws IOException {
        try (ServerSocket socket = new ServerSocket()) {
            // Match the server's own setting, so that connections in TIME_WAIT do not make the port look busy.
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(bind, port));
        } catch (IOException e) {
            throw new RemediableIOException(
                    "cannot bind TCP port " + port + " (" + e.getMessage()
                            + "); stop the manager or other program that uses it, or choose another",
                    remedy.with(),
                    e);
        }
    }
}
