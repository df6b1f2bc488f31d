package io.wgfabric.agent.internal.wireguard;

import io.wgfabric.protocol.internal.crypto.PrivateKey;

/**
 * The private key and UDP listen port (1 to 65535) of a WireGuard interface. A node's two interfaces never share
 * either.
 *
 * @param force whether to set the key even if peers still use the old one, because all that could migrate have done so
 */
public record InterfaceKeyAndPort(PrivateKey privateKey, int listenPort, boolean force) {

    public InterfaceKeyAndPort {
        if (listenPort < 1 || listenPort > 65_535) {
            throw new IllegalArgumentException("listen port must be between 1 and 65535, got " + listenPort);
        }
    }

    /** Creates settings whose key takes effect only after peers stop using the old key. */
    public InterfaceKeyAndPort(PrivateKey privateKey, int listenPort) {
        this(privateKey, listenPort, false);
    }
}
