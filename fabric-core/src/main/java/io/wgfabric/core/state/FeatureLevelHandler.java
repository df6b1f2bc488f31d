package io.wgfabric.core.state;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.Event;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.node.ManagerServices;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Raises and enforces the cluster's feature level. It rejects commands that some manager might be unable to read, and
 * managers that cannot read the log.
 */
final class FeatureLevelHandler {
    private FeatureLevelHandler() {}

    /** Returns a rejection if the command requires a higher feature level than the cluster has, otherwise null. */
    static @Nullable HandlerResult validate(StateTransaction tx, Object subject, Command command) {
        Cluster cluster = tx.cluster;
        int required = CommandRegistry.requiredFeatureLevel(command);
        if (cluster == null || required <= cluster.level()) {
            return null;
        }
        List<String> outdatedManagers = managersBelow(tx, required);
        return HandlerResult.rejected(
                subject,
                Reason.LEVEL_TOO_LOW,
                "this needs cluster level " + required + ", and the cluster is at level "
                        + cluster.level()
                        + (outdatedManagers.isEmpty()
                                ? "; the leader raises it in a moment, ask again"
                                : "; upgrade the managers " + String.join(", ", outdatedManagers)));
    }

    /** Returns whether the cluster has reached the given feature level. */
    static boolean isAtLeast(StateTransaction tx, int level) {
        return tx.cluster != null && tx.cluster.level() >= level;
    }

    /** Returns a rejection if a manager does not support the cluster's feature level, otherwise null. */
    static @Nullable HandlerResult validate(StateTransaction tx, Object subject, @Nullable ManagerServices services) {
        Cluster cluster = tx.cluster;
        if (cluster == null || services == null || services.maxFeatureLevel() >= cluster.level()) {
            return null;
        }
        return HandlerResult.rejected(
                subject,
                Reason.LEVEL_TOO_LOW,
                "the cluster is at level " + cluster.level() + ", and this manager's software knows no level above "
                        + services.maxFeatureLevel() + "; install a newer version");
    }

    static HandlerResult raise(StateTransaction tx, InternalCommand.RaiseLevel command) {
        Cluster cluster = tx.cluster;
        if (cluster == null || command.level() <= cluster.level()) {
            return HandlerResult.rejected(
                    "level " + command.level(),
                    Reason.INVALID,
                    "a cluster's level only grows; it has this one already");
        }
        List<String> outdatedManagers = managersBelow(tx, command.level());
        if (!outdatedManagers.isEmpty()) {
            return HandlerResult.rejected(
                    "level " + command.level(),
                    Reason.LEVEL_TOO_LOW,
                    "upgrade the managers " + String.join(", ", outdatedManagers) + " first");
        }
        tx.cluster = cluster.withLevel(command.level());
        tx.events.add(new Event.LevelRaised(command.level()));
        return HandlerResult.accepted("level " + command.level(), "from level " + cluster.level());
    }

    private static List<String> managersBelow(StateTransaction tx, int level) {
        return tx.nodes().values().stream()
                .filter(node -> node.services() != null && node.services().maxFeatureLevel() < level)
                .map(node -> node.name().text())
                .toList();
    }
}
