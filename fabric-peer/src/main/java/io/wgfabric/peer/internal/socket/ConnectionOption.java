package io.wgfabric.peer.internal.socket;

import io.wgfabric.peer.internal.netstack.ConnectionInfo;
import java.net.SocketOption;

/**
 * A read-only option of the sockets that one peer has accepted, or of those that it has opened.
 * A TLS socket hides the socket below it, but forwards
 * options. Addresses prove nothing, because the host's network can use the same ones.
 */
record ConnectionOption(OverlaySockets owner, boolean inbound) implements SocketOption<ConnectionInfo> {
    @Override
    public String name() {
        return "OVERLAY_CONNECTION";
    }

    @Override
    public Class<ConnectionInfo> type() {
        return ConnectionInfo.class;
    }
}
