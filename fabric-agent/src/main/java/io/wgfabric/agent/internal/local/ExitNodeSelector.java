package io.wgfabric.agent.internal.local;

import io.wgfabric.agent.internal.backend.WireGuardBackendFactory;
import io.wgfabric.agent.internal.desired.DesiredTunnelStateFactory;
import io.wgfabric.agent.internal.desired.RouteConfigFactory;
import io.wgfabric.agent.internal.firewall.NftablesFirewall;
import io.wgfabric.agent.internal.firewall.OverlayTrafficLeakGuard;
import io.wgfabric.agent.internal.settings.HostSettingsStore;
import io.wgfabric.agent.internal.underlay.LocalNetworkMonitor;
import io.wgfabric.agent.internal.wireguard.DesiredWireGuardState;
import io.wgfabric.agent.internal.wireguard.RouteConfig;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.remedy.RemediableIOException;
import io.wgfabric.api.internal.remedy.RemedyAction;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.util.Collection;
import java.util.Set;

/** Selects the exit node of this host. Only the host's local administrator can change it. */
public final class ExitNodeSelector {
    private ExitNodeSelector() {}

    /**
     * Selects an exit node as this host's default route. The setting persists across restarts.
     *
     * @throws IOException if the node is not an exit node or this node cannot use it
     */
    public static Member select(LocalNodeStore store, String nameOrId) throws IOException {
        IdentityStore.Identity identity = store.identity();
        if (identity.role() == NodeRole.MGMT) {
            throw new IOException("a manager cannot use an exit node because it must"
                    + " respond to requests over the underlay network");
        }
        Netmap netmap = store.netmap();
        Member exit = netmap.members().stream()
                .filter(member -> member.id().text().equals(nameOrId)
                        || member.name().toString().equals(nameOrId))
                .findFirst()
                .orElseThrow(() -> new RemediableIOException(
                        "cannot select the exit node: this node knows no peer with that name or ID;"
                                + " check it, and that the access policy lets this node reach 'internet'",
                        RemedyAction.LIST_NODES.with(),
                        null));
        requireUsable(netmap, identity.node(), exit);
        NodeId previous = new HostSettingsStore(store).selectedExitNode(netmap);
        new HostSettingsStore(store).saveExitNode(exit.id(), netmap);
        try {
            apply(store, identity);
        } catch (IOException e) {
            new HostSettingsStore(store).saveExitNode(previous, netmap);
            throw e;
        }
        new AgentApiClient(store).reloadSettings();
        return exit;
    }

    static void requireUsable(Netmap netmap, NodeId self, Member exit) throws IOException {
        if (exit.id().equals(self)) {
            throw new IOException("a node cannot be its own exit node");
        }
        if (!DesiredTunnelStateFactory.isExitNode(exit)) {
            throw new RemediableIOException(
                    "node " + exit.name()
                            + " is not an exit node; it must advertise the default routes, and an operator must approve them",
                    RemedyAction.ADVERTISE_ROUTES.with("0.0.0.0/0,::/0"),
                    null);
        }
        if (netmap.member(self).filter(DesiredTunnelStateFactory::isExitNode).isPresent()) {
            throw new IOException(
                    "an exit node cannot use another exit node; stop advertising 0.0.0.0/0 and ::/0 first");
        }
        boolean hub = netmap.member(self).map(Member::isHub).orElse(false);
        if (netmap.isHubAndSpoke() && !hub && !exit.isHub()) {
            throw new IOException(
                    "node " + exit.name() + " cannot be the exit node because it is not a hub; choose a hub");
        }
    }

    /**
     * Stops using an exit node. The host's own default route is in effect when this method returns.
     *
     * @throws NetworkConfigException if the routing rules cannot be changed
     */
    public static void clear(LocalNodeStore store) throws IOException {
        IdentityStore.Identity identity = store.identity();
        new HostSettingsStore(store).clearExitNode();
        String interfaceName = identity.interfaceName();
        try {
            apply(store, identity);
        } catch (IOException e) {
            // A missing netmap must not leave the host without internet access. A running agent restores the overlay's
            // rules.
            if (interfaceName != null) {
                apply(store, interfaceName, RouteConfig.empty(Set.of(identity.mainPort(), identity.sparePort())));
            }
        }
        new AgentApiClient(store).reloadSettings();
    }

    /**
     * Updates the host's routing for the selected exit node. This does not rely on the agent, because the host must also
     * be able to block or restore its internet access while the agent is stopped, hung or quarantined.
     */
    private static void apply(LocalNodeStore store, IdentityStore.Identity identity) throws IOException {
        String interfaceName = identity.interfaceName();
        if (interfaceName == null) {
            return;
        }
        Netmap netmap = store.netmap();
        Member self = netmap.member(identity.node())
                .orElseThrow(() -> new RemediableIOException(
                        "this node is not listed as a cluster member", RemedyAction.LIST_NODES.with(), null));
        RouteConfigFactory routing = new RouteConfigFactory(store);
        LocalNetworkMonitor networks = new LocalNetworkMonitor(interfaceName);
        networks.refresh(netmap);
        routing.resolve(netmap.managerApis());
        routing.loadExitNode(netmap, self);
        Collection<Prefix> excluded = routing.loadExcludedRanges(netmap, self, networks.attached());
        DesiredWireGuardState desired = networks.restrictToSupported(DesiredTunnelStateFactory.withoutPeers(
                netmap, self, store.keyStore().keys(), excluded));
        Set<Integer> agentPorts =
                Set.copyOf(new AgentApiClient(store).state().paths().agentPorts());
        apply(store, interfaceName, routing.create(netmap, self, desired, networks, agentPorts, netmap.managerApis()));
    }

    private static void apply(LocalNodeStore store, String interfaceName, RouteConfig config) throws IOException {
        String error = new OverlayTrafficLeakGuard(new NftablesFirewall(), interfaceName).applyOnce(config);
        if (config.useExitNode() && !error.isEmpty()) {
            throw new IOException("cannot redirect DNS queries to the exit node: " + error);
        }
        WireGuardBackendFactory.openForMaintenance(interfaceName, store.wireGuardPublicKeys())
                .applyRouting(config);
    }
}
