package io.wgfabric.agent.internal.wireguard;

import io.wgfabric.protocol.internal.system.NetworkConfigException;

/** Thrown when a WireGuard interface cannot listen on its UDP port, because another program holds it. */
public final class PortInUseException extends NetworkConfigException {
    private static final long serialVersionUID = 1;

    private final int port;

    public PortInUseException(String interfaceName, int port) {
        super("interface " + interfaceName + " cannot listen on UDP port " + port
                + ": port is in use; stop the program that uses it, or choose a different port for this node");
        this.port = port;
    }

    public int port() {
        return port;
    }
}
