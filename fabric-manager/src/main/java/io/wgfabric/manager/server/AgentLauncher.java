package io.wgfabric.manager.server;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.core.storage.IdentityStore;
import io.wgfabric.manager.storage.ServerSettings;
import java.io.IOException;
import java.util.Optional;

/** Starts the agent that connects a manager to the WireGuard mesh from inside the manager's process. */
public interface AgentLauncher {
    /**
     * Checks that this process can create network interfaces, before any state is changed.
     *
     * @throws IOException if it cannot
     */
    void check(ServerSettings settings) throws IOException;

    /**
     * Starts an agent that brings up the manager's interfaces and reconciles them with the netmap until it is closed.
     * The manager's API is already serving when this is called.
     */
    RunningAgent start(IdentityStore node, ServerSettings settings) throws IOException;

    /** A handle to the agent that runs in the manager's process. */
    interface RunningAgent extends AutoCloseable {
        /**
         * Returns a node's endpoint as observed by the manager's WireGuard interface, or empty if there is no session.
         * Does not block.
         */
        Optional<Endpoint> observedEndpoint(NodeId node);

        @Override
        void close();
    }
}
