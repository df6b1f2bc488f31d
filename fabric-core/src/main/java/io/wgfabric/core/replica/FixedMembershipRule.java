package io.wgfabric.core.replica;

import io.wgfabric.api.Command;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.state.InternalCommand.CreateToken;
import io.wgfabric.core.state.model.FabricState;

/** Identifies the commands that a replication engine with a fixed member list cannot carry out. */
final class FixedMembershipRule {
    static final String MESSAGE = "cannot add, remove or quarantine a manager: this cluster's replication engine"
            + " has a fixed member list. To replace a manager, restart it at the same address with an empty data"
            + " directory";

    private FixedMembershipRule() {}

    /**
     * Returns whether a command creates a join token for a manager, or removes or quarantines a manager. The system
     * actor is exempt: it admits the listed members and replaces one that has lost its disk.
     */
    static boolean isViolatedBy(Actor actor, Command command, FabricState before, FabricState after) {
        return actor.kind() != Actor.Kind.SYSTEM
                && ((command instanceof CreateToken create && create.role() == NodeRole.MGMT)
                        || activeManagers(after) < activeManagers(before));
    }

    private static long activeManagers(FabricState state) {
        return state.managers().stream().filter(Node::isActive).count();
    }
}
