package io.wgfabric.manager.internal.server;

import io.wgfabric.agent.internal.Agent;
import io.wgfabric.agent.internal.ClusterLeaveClient;
import io.wgfabric.agent.internal.LocalNodeStore;
import io.wgfabric.agent.internal.backend.WireGuardBackendFactory;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Runs the regular node agent inside the manager's process. The agent contacts the local manager first. */
public final class InProcessAgentLauncher implements AgentLauncher {

    @Override
    public void check(ServerSettings settings) throws IOException {
        try {
            WireGuardBackendFactory.open(settings.interfaceName(), Set.of());
        } catch (NetworkConfigException e) {
            throw new IOException(e.getMessage() + "; to run the manager without WireGuard, use --no-tunnel", e);
        }
    }

    @Override
    public RunningAgent start(IdentityStore node, ServerSettings settings) throws IOException {
        return new AgentHandle(Agent.start(
                new LocalNodeStore(node), List.of(settings.localAddress().toString())));
    }

    /** Deletes the interfaces and reverts the host configuration that the agent created. */
    static void tearDown(IdentityStore node) throws IOException {
        ClusterLeaveClient.tearDown(new LocalNodeStore(node));
    }

    /** Loads and verifies the netmap stored in the manager's data directory. */
    static Netmap loadNetmap(DataDirectory directory, InstantSource clock) throws IOException {
        IdentityStore node = directory.identityStore();
        SignedNetmap stored = new LocalNodeStore(node)
                .netmapFile()
                .read()
                .orElseThrow(() -> new IOException("no netmap found in " + directory.root()));
        return new NetmapVerifier(node.identity().cluster(), node::trustedCas, clock)
                .restore(stored)
                .verified()
                .netmap();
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
