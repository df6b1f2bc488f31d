package io.wgfabric.protocol.internal.node;

import io.wgfabric.protocol.internal.local.LocalApiServer;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.util.List;
import java.util.ServiceLoader;

/**
 * The service through which a manager runs an agent in its own process. {@code fabric-agent} provides it, and only a
 * manager with a tunnel needs that module.
 */
public interface AgentLauncher extends JoinClient.HostCheck {
    /**
     * Returns the launcher on the class path or module path.
     *
     * @throws IllegalStateException if there is none
     */
    static AgentLauncher load() {
        return ServiceLoader.load(AgentLauncher.class, AgentLauncher.class.getClassLoader())
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(
                        "a manager with a tunnel needs the agent; add the dependency io.wgfabric:fabric-agent"));
    }

    /**
     * Checks that this process can create WireGuard interfaces. Changes nothing.
     *
     * @throws NetworkConfigException if it cannot
     */
    void requireWireGuard(String interfaceName);

    /**
     * Removes names that the last agent run left in the hosts file, so that they no longer resolve to overlay addresses.
     *
     * @param endpoints each {@code HOST} or {@code HOST:PORT}
     */
    void withdrawNames(String interfaceName, List<String> endpoints);

    /**
     * Starts an agent that keeps the manager's WireGuard interfaces configured.
     *
     * @param localManager {@code HOST:PORT} of the manager's API, which must already be serving
     * @param localApi the server with which the agent registers its methods
     */
    RunningAgent start(LocalNodeStore store, String localManager, LocalApiServer localApi) throws IOException;

    /** Deletes the interfaces and reverts the host configuration that a stopped agent has left. */
    void tearDown(LocalNodeStore store) throws IOException;

    /** The agent that runs in a manager's process. */
    interface RunningAgent extends AutoCloseable {

        @Override
        void close();
    }
}
