package io.wgfabric.agent.internal.launcher;

import io.wgfabric.agent.internal.Agent;
import io.wgfabric.agent.internal.backend.WireGuardBackendFactory;
import io.wgfabric.agent.internal.dns.DnsConfigurator;
import io.wgfabric.agent.internal.firewall.NftablesFirewall;
import io.wgfabric.agent.internal.local.AgentApi;
import io.wgfabric.agent.internal.membership.ClusterLeaveClient;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.underlay.LocalSubnets;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.local.LocalApiServer;
import io.wgfabric.protocol.internal.node.AgentLauncher;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.util.List;

/** Runs the agent on the operating system's network stack. A manager finds this class with a service loader. */
public final class HostAgentLauncher implements AgentLauncher {
    /** Creates a launcher, which has no state. */
    public HostAgentLauncher() {}

    @Override
    public void requireWireGuard(String interfaceName) {
        WireGuardBackendFactory.requireCreatable(interfaceName);
        requireNftables();
    }

    @Override
    public void requireUsable(String interfaceName, List<Prefix> pools) {
        LocalSubnets.requireNoOverlap(
                pools, LocalSubnets.attached(), new HostResources(interfaceName).meshInterfaces());
        requireWireGuard(interfaceName);
    }

    private static void requireNftables() {
        if (!NftablesFirewall.isInstalled()) {
            throw new NetworkConfigException(
                    "nft is not installed, and the agent needs it to connect to peers and to filter"
                            + " packets; install the package nftables");
        }
    }

    @Override
    public void withdrawNames(String interfaceName, List<String> endpoints) {
        DnsConfigurator.withdrawNames(interfaceName, endpoints);
    }

    @Override
    public RunningAgent start(LocalNodeStore store, String localManager, LocalApiServer localApi) throws IOException {
        Agent agent = Agent.start(store, List.of(localManager));
        AgentApi.register(localApi, agent, store);
        return agent;
    }

    @Override
    public void tearDown(LocalNodeStore store) throws IOException {
        ClusterLeaveClient.tearDown(store);
    }
}
