package io.wgfabric.core.state;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Event;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.common.Limits;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.node.Node;
import io.wgfabric.core.state.InternalCommand.BootstrapCluster;
import io.wgfabric.core.state.InternalCommand.RecoverCluster;
import io.wgfabric.core.state.model.AddressAllocator;
import java.util.ArrayList;
import java.util.List;
import org.pcollections.TreePMap;

/** Handles cluster bootstrap and disaster recovery. */
final class ClusterLifecycleHandler {
    private static final long FIRST_EPOCH = 1;

    private ClusterLifecycleHandler() {}

    static CommandHandlerResult bootstrap(StateTransaction tx, BootstrapCluster command) {
        if (tx.cluster != null) {
            return CommandHandlerResult.rejected(
                    command.cluster(),
                    Reason.ALREADY_BOOTSTRAPPED,
                    "cluster %s is already initialized; start it with 'fabric server run'",
                    tx.cluster.id());
        }
        Message error = AddressHandler.validatePools(command.pools());
        if (error != null) {
            return CommandHandlerResult.rejected(command.cluster(), Reason.INVALID, error);
        }
        tx.cluster = new Cluster(
                command.cluster(),
                FIRST_EPOCH,
                FeatureLevels.INITIAL,
                List.copyOf(command.pools()),
                command.caCertificate(),
                tx.time);
        tx.secrets = TreePMap.from(command.secrets());
        tx.publicKeys = TreePMap.from(command.publicKeys());
        tx.operators = tx.operators.plus(command.admin().id(), command.admin());
        tx.addresses = AddressAllocator.of(command.pools());
        tx.events.add(new Event.ClusterBootstrapped(command.cluster()));
        return CommandHandlerResult.accepted(command.cluster(), "pools %s", command.pools());
    }

    static CommandHandlerResult recover(StateTransaction tx, RecoverCluster command) {
        Cluster cluster = tx.cluster;
        if (cluster == null) {
            throw new IllegalStateException(
                    "cluster is not bootstrapped; the permission check should have rejected this command");
        }
        if (command.epoch() != cluster.epoch() + 1) {
            return CommandHandlerResult.rejected(
                    command.survivor(),
                    Reason.INVALID,
                    "cannot advance the cluster from epoch %s to epoch %s",
                    cluster.epoch(),
                    command.epoch());
        }
        if (command.reason().length() > Limits.MAX_REASON_LENGTH) {
            return NodeHandler.reasonTooLong(command.survivor());
        }
        Node survivor = tx.nodes().get(command.survivor());
        if (survivor != null && !(survivor.isManager() && survivor.isActive())) {
            return CommandHandlerResult.rejected(
                    survivor.id(),
                    Reason.NODE_WRONG_STATE,
                    "node %s is not an active manager; run the recovery on an active manager",
                    survivor.name());
        }
        List<String> removedManagers = new ArrayList<>();
        for (Node node : tx.nodes().values()) {
            if (node.isManager() && !node.id().equals(command.survivor())) {
                tx.removeNode(node, tx.render(Message.of("removed by cluster recovery: %s", command.reason())));
                removedManagers.add(node.name() + " (" + node.id() + ")");
            }
        }
        KeyRotationHandler.resumeWaiting(tx);
        PresharedKeyHandler.deleteUnusedSecrets(tx);
        tx.cluster = cluster.withEpoch(command.epoch());
        tx.events.add(new Event.ClusterRecovered(command.epoch()));
        return CommandHandlerResult.accepted(
                command.survivor(),
                "epoch %s, removed managers %s: %s",
                command.epoch(),
                removedManagers.isEmpty() ? "none" : String.join(", ", removedManagers),
                command.reason());
    }
}
