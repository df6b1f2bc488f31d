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

/** Permanently removes the local node from its cluster. */
public final class LeaveClient {
    private LeaveClient() {}

    /**
     * Removes the node from the cluster, then deletes its interfaces and erases its data directory. A running agent
     * detects this and exits.
     *
     * @throws ControlException if no manager is reachable, in which case nothing has changed
     * @throws TunnelException if the interfaces cannot be deleted
     */
    public static void leave(NodeStore store) throws IOException {
        NodeStore.Identity identity = store.identity();
        NodeId node = identity.node();
        try {
            NodeClientFactory.of(store).call("DELETE", "/v1/nodes/" + node, null, Void.class);
        } catch (ControlException e) {
            boolean alreadyRemoved = e.is(ProblemType.NODE_REMOVED) || e.is(Reason.NODE_UNKNOWN);
            if (!alreadyRemoved) {
                throw e;
            }
        }
        tearDown(store);
        store.erase();
    }

    /** Deletes the node's interfaces and reverts its host configuration without contacting the cluster. */
    public static void tearDown(NodeStore store) throws IOException {
        NodeStore.Identity identity = store.identity();
        String interfaceName = identity.interfaceName();
        if (interfaceName != null) {
            Tunnel tunnel = Tunnels.open(interfaceName, store.keys().allPublic());
            tunnel.tearDown();
            Set<Integer> ports = new DeviceGateway(store, identity).tearDown();
            Firewall firewall = new Firewall();
            Set<String> interfaces = Tunnels.allInterfaces(interfaceName);
            new Forwarding(interfaces, store.hostSettings().forwarding(), firewall).set(Forwarding.Duty.NONE);
            new PacketFilter(firewall, interfaceName, interfaces).keep(null);
            new DnsConfigurator(interfaceName).clear();
            new Neighbours(interfaces).keep(List.of(), false);
            Ways noRoutes = Ways.none(ports);
            tunnel.keep(noRoutes);
            new Confinement(firewall, interfaceName).keep(noRoutes);
        }
    }
}
