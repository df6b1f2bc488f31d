package io.wgfabric.manager.server;

import io.wgfabric.agent.Agent;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.agent.backend.WireGuardBackends;
import io.wgfabric.agent.system.NetworkConfigException;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.manager.storage.ServerSettings;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Runs the regular node agent inside the manager's process. The agent contacts the local manager first. */
public final class InProcessAgentLauncher implements AgentLauncher {

    @Override
    public void check(ServerSettings settings) throws IOException {
        try {
            WireGuardBackends.open(settings.interfaceName(), Set.of());
        } catch (NetworkConfigException e) {
            throw new IOException(e.getMessage() + "; to run the manager without WireGuard, use --no-tunnel", e);
        }
    }

    @Override
    public RunningAgent start(NodeStore node, ServerSettings settings) throws IOException {
        return new AgentHandle(Agent.start(node, List.of(settings.localAddress().toString())));
    }

    private record AgentHandle(Agent agent) implements RunningAgent {
        @Override
        public Optional<Endpoint> observedEndpoint(NodeId node) {
            return agent.observedEndpoint(node);
        }

        @Override
        public void close() {
            agent.close();
        }
    }
}
