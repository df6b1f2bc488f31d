package io.wgfabric.manager.server;

import io.wgfabric.api.Address;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Role;
import io.wgfabric.core.crypto.NodeIdentity;
import io.wgfabric.core.log.ReplicatedLog;
import java.net.InetAddress;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides with whom a manager replicates: with managers that its own state knows, and, while that state is not known to
 * be up to date, with any manager that has a certificate of the cluster. Otherwise a manager that comes back with an
 * old state would refuse the very ones that could bring it up to date. A manager that the state knows to be removed
 * stays out. Thread-safe.
 */
final class ManagerTrust implements Predicate<NodeIdentity> {
    private volatile @Nullable ReplicatedLog log;
    private volatile @Nullable FabricView view;

    /** Decides by this state from now on. */
    void update(ReplicatedLog newLog, FabricView newView) {
        log = newLog;
        view = newView;
    }

    @Override
    public boolean test(NodeIdentity identity) {
        return identity.role() == Role.MGMT && admits(identity.node());
    }

    /**
     * Returns whether a member of the log may speak to this one. Its certificate was checked when it connected; this is
     * cheap enough for every message.
     */
    boolean admits(String member) {
        return NodeId.isValid(member) && admits(new NodeId(member));
    }

    /**
     * Returns whether a manager may connect from this address. Every node reaches this manager through its tunnel, only
     * from its own address, and only managers may speak to the log. A pool may also contain addresses of the network
     * below, from which managers connect.
     */
    boolean mayComeFrom(InetAddress address) {
        FabricView now = view;
        Address from = Address.of(address.getAddress());
        return now == null
                || now.node(from).filter(node -> !node.isManager()).isEmpty()
                || now.nodes().stream()
                        .anyMatch(node ->
                                node.isManager() && node.endpoints().addresses().contains(from));
    }

    private boolean admits(NodeId manager) {
        FabricView now = view;
        Optional<Node> node = now == null ? Optional.empty() : now.node(manager);
        if (node.isPresent()) {
            return node.get().isManager() && node.get().isActive();
        }
        return !isUpToDate(now) && !(now != null && now.isRemovedManager(manager));
    }

    /**
     * Returns whether the state is known to be up to date: a leader has everything that was decided, a follower may
     * lag.
     */
    private boolean isUpToDate(@Nullable FabricView now) {
        ReplicatedLog current = log;
        return now != null
                && current != null
                && now.cluster().isPresent()
                && current.status().isLeader();
    }
}
