package io.wgfabric.cli.userspace;

import io.wgfabric.agent.internal.LocalNodeStatus;
import io.wgfabric.api.net.Address;
import io.wgfabric.cli.userspace.NodeStatusServer.Operation;
import io.wgfabric.peer.internal.node.UserspaceNode;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.DirectoryLock;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Queries a userspace node through its {@link NodeStatusServer}. Thread-safe. */
public final class NodeStatusClient {
    private final LocalNodeStore store;

    public NodeStatusClient(LocalNodeStore store) {
        this.store = store;
    }

    /** Returns whether neither an agent nor an application runs the node. */
    public boolean isStopped() throws IOException {
        try (DirectoryLock lock = DirectoryLock.tryAcquire(store.directory()).orElse(null)) {
            return lock != null;
        }
    }

    /** Returns the node's status; see {@link LocalNodeStatus#read}. */
    public LocalNodeStatus status(boolean agentRunning, boolean probe) throws IOException {
        return agentRunning
                ? Objects.requireNonNull(
                        query(probe ? Operation.PROBE : Operation.STATUS, null).status())
                : LocalNodeStatus.read(store, UserspaceNode.STOPPED_TUNNEL, false, false);
    }

    /** Returns WireGuard's UDP port, or 0 if the tunnel is down. */
    public int listenPort() throws IOException {
        return isStopped() ? 0 : query(Operation.LISTEN_PORT, null).listenPort();
    }

    /** Returns whether the node answers queries and its tunnel is up. */
    public boolean canPing() {
        try {
            return listenPort() != 0;
        } catch (IOException e) {
            return false;
        }
    }

    public boolean ping(Address address) {
        try {
            return query(Operation.PING, address).pingAnswered();
        } catch (IOException e) {
            return false;
        }
    }

    /** Waits until the node has applied changed settings. A node that takes no queries reads them by itself later. */
    public void reloadSettings() throws IOException {
        if (canPing()) {
            var unused = query(Operation.RELOAD, null);
        }
    }

    private NodeStatusServer.Response query(Operation operation, @Nullable Address ping) throws IOException {
        try (SocketChannel channel = connect()) {
            NodeStatusServer.send(channel, new NodeStatusServer.Query(operation, ping));
            var response = NodeStatusServer.receive(channel, NodeStatusServer.Response.class);
            if (response.error() != null) {
                throw new IOException(response.error());
            }
            return response;
        }
    }

    private SocketChannel connect() throws IOException {
        try {
            return SocketChannel.open(UnixDomainSocketAddress.of(NodeDataFileName.STATUS_SOCKET.in(store.directory())));
        } catch (IOException e) {
            throw new IOException(
                    "cannot query the node in " + store.directory() + " (" + e.getMessage()
                            + "); retry if it is starting, or use 'fabric node show' if it runs inside an application",
                    e);
        }
    }
}
