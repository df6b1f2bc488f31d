package io.wgfabric.peer.internal.tomcat;

import io.wgfabric.peer.RemoteNode;
import jakarta.servlet.ServletConnection;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Links a request to its overlay connection, in a way that headers, sessions and request attributes cannot affect.
 *
 * @param callerLookup called each time, because tags can change while the connection is open
 */
public record OverlayConnection(
        ServletConnection delegate, String remoteAddress, Supplier<Optional<RemoteNode>> callerLookup)
        implements ServletConnection {
    public Optional<RemoteNode> caller() {
        return callerLookup.get();
    }

    @Override
    public String getConnectionId() {
        return delegate.getConnectionId();
    }

    @Override
    public String getProtocol() {
        return delegate.getProtocol();
    }

    @Override
    public String getProtocolConnectionId() {
        return delegate.getProtocolConnectionId();
    }

    @Override
    public boolean isSecure() {
        return delegate.isSecure();
    }
}
