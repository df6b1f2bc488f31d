package io.wgfabric.manager.internal.server;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.Address;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import java.net.InetAddress;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which managers may replicate with this one. Managers in the local state are allowed. While that state may be
 * stale, so is any manager with a cluster certificate; otherwise a restarted manager would reject the very managers
 * that could bring it up to date. A manager known to be removed is always denied. Thread-safe.
 */
final class ReplicationAuthorizer implements Predicate<NodeIdentity> {
    private volatile @Nullable ReplicatedLog log;
    private volatile @Nullable FabricStateView view;

    void update(ReplicatedLog newLog, FabricStateView newView) {
        log = newLog;
        view = newView;
    }

    @Override
    public boolean test(NodeIdentity identity) {
        return identity.role() == NodeRole.MGMT && isAllowed(identity.node());
    }

    /**
     * Returns whether a Raft member may send messages to this manager. The sender's certificate must already be
     * verified.
     */
    boolean isAllowed(String member) {
        return NodeId.isValid(member) && isAllowed(new NodeId(member));
    }

    /**
     * Returns whether a replication connection from this address is allowed. Every node can reach this manager through
     * its tunnel, but only from its own overlay address, so the addresses of non-managers are denied. The exception is
     * a manager's underlay address, which may also lie inside a pool.
     */
    boolean isAllowedSource(InetAddress address) {
        FabricStateView currentView = view;
        Address source = Address.of(address.getAddress());
        return currentView == null
                || currentView.node(source).filter(node -> !node.isManager()).isEmpty()
                || currentView.nodes().stream()
                        .anyMatch(node ->
                                node.isManager() && node.endpoints().addresses().contains(source));
    }

    private boolean isAllowed(NodeId manager) {
        FabricStateView currentView = view;
        Optional<Node> node = currentView == null ? Optional.empty() : currentView.node(manager);
        if (node.isPresent()) {
            return node.get().isManager() && node.get().isActive();
        }
        return !isUpToDate(currentView) && !(currentView != null && currentView.isRemovedManager(manager));
    }

    /** Returns whether the local cluster state is known to be current. Only the Raft leader can know this. */
    private boolean isUpToDate(@Nullable FabricStateView currentView) {
        ReplicatedLog currentLog = log;
        return currentView != null
                && currentLog != null
                && currentView.cluster().isPresent()
                && currentLog.status().isLeader();
    }
}
