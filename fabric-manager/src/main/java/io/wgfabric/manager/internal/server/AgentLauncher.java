package io.wgfabric.manager.internal.server;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import java.io.IOException;
import java.util.Optional;

/** Starts the agent that connects a manager to the WireGuard mesh from inside the manager's process. */
public interface AgentLauncher {
    /** Checks that this process can create network interfaces, before any state is changed. */
    void check(ServerSettings settings) throws IOException;

    /** Starts an agent that keeps the manager's WireGuard interfaces configured. The API must already be serving. */
    RunningAgent start(IdentityStore node, ServerSettings settings) throws IOException;

    /** A handle to the agent that runs in the manager's process. */
    interface RunningAgent extends AutoCloseable {
        /** Returns the endpoint of a node's WireGuard session with this manager, if any. Does not block. */
        Optional<Endpoint> observedEndpoint(NodeId node);

        @Override
        void close();
    }
}
