package io.wgfabric.agent;

import io.wgfabric.agent.wireguard.DesiredNetwork;
import io.wgfabric.agent.wireguard.TunnelException;
import io.wgfabric.agent.wireguard.Tunnels;
import io.wgfabric.agent.wireguard.Ways;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Role;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import java.io.IOException;
import java.util.Set;

/** Sets the exit node of this machine. Only the machine's own administrator decides that. */
public final class ExitChoice {
    private ExitChoice() {}

    /**
     * Sends all packets for which this machine has no nearer route through a node, from now on and after restarts.
     *
     * @param named its name or id
     * @throws IOException if it leads nowhere, or this node cannot use it; the message says why
     */
    public static Member choose(NodeStore store, String named) throws IOException {
        NodeStore.Identity identity = store.identity();
        if (identity.role() == Role.MGMT || identity.interfaceName() == null) {
            throw new IOException(
                    "a manager is asked from the network below, and answers by it: only a peer uses an exit node");
        }
        Netmap netmap = LocalStatus.netmap(store, identity);
        Member exit = netmap.members().stream()
                .filter(member -> member.id().text().equals(named)
                        || member.name().toString().equals(named))
                .findFirst()
                .orElseThrow(() -> new IOException("this node knows no node of that name or id"));
        requireUsable(netmap, identity.node(), exit);
        store.host().saveExit(new HostMemory.Exit(exit.id()));
        putIntoForce(store, identity);
        return exit;
    }

    static void requireUsable(Netmap netmap, NodeId self, Member exit) throws IOException {
        if (exit.id().equals(self)) {
            throw new IOException("a node is no exit node of its own");
        }
        if (!DesiredNetworks.isExit(exit)) {
            throw new IOException(
                    "node " + exit.name() + " is no exit node: 'fabric peer offer 0.0.0.0/0,::/0' on it offers"
                            + " that, and an operator approves it with 'fabric node routes'");
        }
        boolean hub = netmap.member(self).map(Member::isHub).orElse(false);
        if (netmap.isHubAndSpoke() && !hub && !exit.isHub()) {
            throw new IOException("node " + exit.name() + " is reached through a hub alone, and an exit node has to be"
                    + " reached directly: choose a hub");
        }
    }

    /**
     * Ends the use of an exit node: the machine's own route to the internet counts again once this returns.
     *
     * @throws TunnelException if the system refuses
     */
    public static void none(NodeStore store) throws IOException {
        NodeStore.Identity identity = store.identity();
        store.host().saveExit(new HostMemory.Exit(null));
        String interfaceName = identity.interfaceName();
        try {
            putIntoForce(store, identity);
        } catch (IOException e) {
            // A missing configuration must not leave the machine without the internet. An agent that runs puts the
            // fabric's rules back.
            if (interfaceName != null) {
                Tunnels.open(interfaceName, store.keys().allPublic())
                        .keep(Ways.none(Set.of(identity.mainPort(), identity.sparePort())));
            }
        }
    }

    /**
     * Puts the choice into force, whether the agent runs or not. An agent that runs hears of it, and opens the way to
     * the exit node.
     */
    private static void putIntoForce(NodeStore store, NodeStore.Identity identity) throws IOException {
        String interfaceName = identity.interfaceName();
        if (interfaceName == null) {
            return;
        }
        Netmap netmap = LocalStatus.netmap(store, identity);
        Member self = netmap.member(identity.node())
                .orElseThrow(() -> new IOException("this node is not in its own configuration"));
        HostRouting routing = new HostRouting(store);
        LocalNetworks networks = new LocalNetworks(interfaceName);
        networks.look(netmap.pools());
        routing.resolve(netmap.managerApis());
        routing.exit(self);
        DesiredNetwork desired = networks.usable(DesiredNetworks.of(netmap, self, store.keys(), networks.attached()));
        Tunnels.open(interfaceName, store.keys().allPublic())
                .keep(routing.ways(netmap, self, desired, networks.lines(), netmap.managerApis()));
    }
}
