package io.wgfabric.agent;

import io.wgfabric.agent.wireguard.Confinement;
import io.wgfabric.agent.wireguard.Firewall;
import io.wgfabric.agent.wireguard.Forwarding;
import io.wgfabric.agent.wireguard.Neighbours;
import io.wgfabric.agent.wireguard.PacketFilter;
import io.wgfabric.agent.wireguard.Tunnel;
import io.wgfabric.agent.wireguard.TunnelException;
import io.wgfabric.agent.wireguard.Tunnels;
import io.wgfabric.agent.wireguard.Ways;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.core.wire.ProblemType;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/** Takes a node out of its cluster for good. */
public final class Leave {
    private Leave() {}

    /**
     * Leaves the cluster, which forgets the node; then the node's interfaces go down and its folder is erased. An agent
     * that runs notices, and ends.
     *
     * @throws ControlException if no manager can be asked; then nothing has changed
     * @throws TunnelException if the interfaces cannot be removed
     */
    public static void leave(NodeStore store) throws IOException {
        NodeStore.Identity identity = store.identity();
        NodeId node = identity.node();
        try {
            NodeClients.of(store).call("DELETE", "/v1/nodes/" + node, null, Void.class);
        } catch (ControlException e) {
            boolean goneAlready = e.is(ProblemType.NODE_REMOVED) || e.is(Reason.NODE_UNKNOWN);
            if (!goneAlready) {
                throw e;
            }
        }
        takeDown(store);
        store.erase();
    }

    /** Takes the node's interfaces down, and what it did to this host's routing; the cluster is not asked. */
    public static void takeDown(NodeStore store) throws IOException {
        NodeStore.Identity identity = store.identity();
        String interfaceName = identity.interfaceName();
        if (interfaceName != null) {
            Tunnel tunnel = Tunnels.open(interfaceName, store.keys().allPublic());
            tunnel.tearDown();
            Set<Integer> ports = new Gateway(store, identity).leave();
            Firewall firewall = new Firewall();
            Set<String> interfaces = Tunnels.allInterfaces(interfaceName);
            new Forwarding(interfaces, store.host().forwarding(), firewall).set(Forwarding.Duty.NONE);
            new PacketFilter(firewall, interfaceName, interfaces).keep(null);
            new HostNames(interfaceName).clear();
            new Neighbours(interfaces).keep(List.of(), false);
            Ways none = Ways.none(ports);
            tunnel.keep(none);
            new Confinement(firewall, interfaceName).keep(none);
        }
    }
}
