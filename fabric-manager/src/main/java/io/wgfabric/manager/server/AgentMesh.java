package io.wgfabric.manager.server;

import io.wgfabric.agent.Agent;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.agent.wireguard.NetworkConfigException;
import io.wgfabric.agent.wireguard.WireGuardBackends;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.NodeId;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The agent that every node has, inside the manager's process; it asks this manager first. */
public final class AgentMesh implements Mesh {

    @Override
    public void check(Settings settings) throws IOException {
        try {
            WireGuardBackends.open(settings.interfaceName(), Set.of());
        } catch (NetworkConfigException e) {
            throw new IOException(e.getMessage() + "; a manager without a tunnel is started with --no-tunnel", e);
        }
    }

    @Override
    public Running start(NodeStore node, Settings settings) throws IOException {
        return new Part(Agent.start(node, List.of(settings.local().toString())));
    }

    private record Part(Agent agent) implements Running {
        @Override
        public Optional<Endpoint> sees(NodeId node) {
            return agent.observedEndpoint(node);
        }

        @Override
        public void close() {
            agent.close();
        }
    }
}
