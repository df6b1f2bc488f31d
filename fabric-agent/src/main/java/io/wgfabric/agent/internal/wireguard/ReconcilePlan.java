package io.wgfabric.agent.internal.wireguard;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The ordered changes that one reconcile pass should apply.
 *
 * @param changes may be applied partially; the next pass plans the remainder
 * @param pendingPeers the IDs of the nodes that await a handshake on the interface that they should use
 */
public record ReconcilePlan(List<WireGuardChange> changes, Set<String> pendingPeers) {

    public ReconcilePlan {
        changes = List.copyOf(changes);
        pendingPeers = Collections.unmodifiableSet(new TreeSet<>(pendingPeers));
    }

    /** Returns whether the actual state equals the desired state. Then no changes or pending peers remain. */
    public boolean isConverged() {
        return changes.isEmpty() && pendingPeers.isEmpty();
    }

    /** Returns whether applying this plan reaches the desired state without another reconcile pass. */
    public boolean convergesWhenApplied() {
        return pendingPeers.isEmpty() && changes.stream().allMatch(WireGuardChange.PeerChange.class::isInstance);
    }
}
