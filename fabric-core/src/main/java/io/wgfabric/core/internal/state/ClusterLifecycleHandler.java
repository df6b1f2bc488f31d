package io.wgfabric.core.internal.state;

import static io.wgfabric.core.internal.state.CommandHandlerResult.accepted;
import static io.wgfabric.core.internal.state.CommandHandlerResult.rejected;

import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.command.InternalCommand.BootstrapCluster;
import io.wgfabric.core.internal.command.InternalCommand.RecoverCluster;
import io.wgfabric.core.internal.state.model.AddressAllocator;
import java.util.ArrayList;
import java.util.List;
import org.pcollections.TreePMap;

/** Handles cluster bootstrap and disaster recovery. */
final class ClusterLifecycleHandler {
    private static final long FIRST_EPOCH = 1;

    private ClusterLifecycleHandler() {}

    static CommandHandlerResult bootstrap(StateTransaction tx, BootstrapCluster command) {
        if (tx.cluster != null) {
            return rejected(
                    command.cluster(), Reason.ALREADY_BOOTSTRAPPED, MessageCode.CLUSTER_EXISTS, tx.cluster.id());
        }
        Message error = AddressAllocationHandler.validatePools(command.pools());
        if (error != null) {
            return rejected(command.cluster(), Reason.INVALID, error);
        }
        List<Prefix> pools = List.copyOf(command.pools());
        tx.cluster = new Cluster(
                command.cluster(), FIRST_EPOCH, command.featureLevel(), pools, command.caCertificate(), tx.time);
        tx.secrets = TreePMap.from(command.secrets());
        tx.publicKeys = TreePMap.from(command.publicKeys());
        tx.operators = tx.operators.plus(
                command.admin().id(), command.admin().withProvenance(UserHandler.provenanceOfActor(tx, null)));
        tx.addresses = AddressAllocator.of(command.pools());
        tx.events.add(new Event.ClusterBootstrapped(command.cluster()));
        return accepted(command.cluster(), MessageCode.CLUSTER_CREATED, command.pools());
    }

    static CommandHandlerResult recover(StateTransaction tx, RecoverCluster command) {
        Cluster cluster = tx.requireCluster();
        if (command.epoch() <= cluster.epoch() || command.epoch() > cluster.epoch() + ClusterLimits.MAX_EPOCH_STEP) {
            return rejected(
                    command.survivor(),
                    Reason.INVALID,
                    MessageCode.RECOVERY_EPOCH_INVALID,
                    cluster.epoch(),
                    command.epoch(),
                    ClusterLimits.MAX_EPOCH_STEP);
        }
        if (command.reason().length() > ClusterLimits.MAX_REASON_LENGTH) {
            return NodeCommandHandler.reasonTooLong(command.survivor());
        }
        Node survivor = tx.nodes().get(command.survivor());
        if (survivor != null && !(survivor.isManager() && survivor.isActive())) {
            return rejected(
                    survivor.id(), Reason.NODE_WRONG_STATE, MessageCode.RECOVERY_NEEDS_ACTIVE_MANAGER, survivor.name());
        }
        List<String> removedManagers = new ArrayList<>();
        for (Node node : tx.nodes().values()) {
            if (node.isManager() && !node.id().equals(command.survivor())) {
                tx.removeNode(node, MessageCode.REMOVED_BY_RECOVERY.with(command.reason()));
                removedManagers.add(node.name() + " (" + node.id() + ")");
            }
        }
        // Only now, so that no route moves to a manager that is removed too.
        tx.original.managers().stream()
                .filter(manager -> !manager.id().equals(command.survivor()))
                .forEach(manager -> SubnetRoutingHandler.failOverRoutes(tx, manager));
        KeyRotationHandler.resumeWaiting(tx);
        PresharedKeyHandler.deleteUnusedSecrets(tx);
        UserAccountHandler.startGracePeriod(tx);
        tx.cluster = cluster.withEpoch(command.epoch());
        tx.events.add(new Event.ClusterRecovered(command.epoch()));
        Object removed = removedManagers.isEmpty() ? MessageCode.NONE : String.join(", ", removedManagers);
        return accepted(command.survivor(), MessageCode.CLUSTER_RECOVERED, command.epoch(), removed, command.reason());
    }
}
