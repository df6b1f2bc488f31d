package io.wgfabric.protocol.internal.peering;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Selects the hub that forwards a spoke's traffic. All spokes must select the same one, because WireGuard accepts a
 * source address from only one peer. The order of preference therefore depends only on node IDs.
 */
public final class HubSelector {
    private HubSelector() {}

    /** Returns whether spokes can use a node as their hub. It must run an agent and not be behind a NAT. */
    public static boolean canForward(Member node) {
        return node.isHub()
                && !node.endpoints().isBehindNat()
                && !node.endpoints().isFixed();
    }

    /**
     * Returns the live hub with the lowest ID, or the lowest ID of all if none is alive. Empty unless the node is a spoke:
     * in a mesh, no hub may send from the address of another node.
     */
    public static Optional<NodeId> select(Netmap netmap, Member self, Predicate<NodeId> isAlive) {
        if (!netmap.isSpoke(self)) {
            return Optional.empty();
        }
        List<NodeId> hubs = netmap.members().stream()
                .filter(HubSelector::canForward)
                .map(Member::id)
                .sorted()
                .toList();
        return hubs.stream().filter(isAlive).findFirst().or(() -> hubs.stream().findFirst());
    }
}
