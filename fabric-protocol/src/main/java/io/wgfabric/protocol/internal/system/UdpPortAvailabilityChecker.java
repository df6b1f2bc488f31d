package io.wgfabric.protocol.internal.system;

import java.net.DatagramSocket;
import java.net.SocketException;

/** Preflight checks that local UDP ports are available. */
public final class UdpPortAvailabilityChecker {
    private UdpPortAvailabilityChecker() {}

    /**
     * Checks that the UDP ports of both WireGuard interfaces are available.
     *
     * @throws NetworkConfigException if one is in use; the message names the option that changes it
     */
    public static void requireFreeWireGuard(int mainPort, int sparePort) {
        requireFree(mainPort, "--wireguard-port");
        requireFree(sparePort, "--spare-port");
    }

    /** Returns whether this process can bind the port on all addresses. */
    public static boolean isFree(int port) {
        try {
            bind(port);
            return true;
        } catch (SocketException e) {
            return false;
        }
    }

    private static void bind(int port) throws SocketException {
        new DatagramSocket(port).close();
    }

    private static void requireFree(int port, String option) {
        try {
            bind(port);
        } catch (SocketException e) {
            String advice = "stop the program that uses it, or choose another port with " + option;
            throw new NetworkConfigException(
                    "cannot bind UDP port " + port + " (" + e.getMessage() + "); " + advice, e);
        }
    }
}
