package io.wgfabric.manager.internal.server;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.net.Address;
import io.wgfabric.core.internal.log.MemberAccess;
import java.net.InetAddress;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Decides from the replicated state which managers may replicate with this one. Thread-safe. */
final class ReplicationAuthorizer {
    private final Supplier<@Nullable FabricStateView> state;

    /** @param state supplies the current state, or null until it has been loaded */
    ReplicationAuthorizer(Supplier<@Nullable FabricStateView> state) {
        this.state = state;
    }

    /** Returns what a Raft member may do. Its certificate must already be verified. */
    MemberAccess accessOf(String member) {
        if (!NodeId.isValid(member)) {
            return MemberAccess.DENIED;
        }
        FabricStateView view = state.get();
        if (view == null) {
            return MemberAccess.UNKNOWN;
        }
        NodeId id = new NodeId(member);
        return view.node(id)
                .map(node -> node.isManager() && node.isActive() ? MemberAccess.ALLOWED : MemberAccess.DENIED)
                .orElseGet(() -> view.isRemovedManager(id) ? MemberAccess.DENIED : MemberAccess.UNKNOWN);
    }

    /**
     * Returns whether a replication connection from this address is allowed. Every node can reach this manager through
     * its tunnel, but only from its own overlay address, so the addresses of non-managers are denied. The exception is
     * a manager's underlay address, which may also lie inside a pool.
     */
    boolean isAllowedSource(InetAddress address) {
        FabricStateView currentView = state.get();
        Address source = Address.of(address.getAddress());
        return currentView == null
                || currentView.node(source).filter(node -> !node.isManager()).isEmpty()
                || currentView.nodes().stream()
                        .anyMatch(node ->
                                node.isManager() && node.endpoints().addresses().contains(source));
    }
}
