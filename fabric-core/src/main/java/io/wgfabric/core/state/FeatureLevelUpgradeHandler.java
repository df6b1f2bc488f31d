package io.wgfabric.core.state;

import static io.wgfabric.core.state.CommandHandlerResult.accepted;
import static io.wgfabric.core.state.CommandHandlerResult.rejected;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.Event;
import io.wgfabric.api.node.ManagerEndpoints;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Raises and enforces the cluster's feature level, the version that determines which commands are allowed. It rejects
 * commands that some manager might be unable to read, and managers that cannot read the log.
 */
final class FeatureLevelUpgradeHandler {
    private FeatureLevelUpgradeHandler() {}

    static @Nullable CommandHandlerResult validate(StateTransaction tx, Object subject, Command command) {
        Cluster cluster = tx.cluster;
        int required = CommandRegistry.requiredFeatureLevel(command);
        if (cluster == null || required <= cluster.level()) {
            return null;
        }
        List<String> outdatedManagers = managersBelow(tx, required);
        return rejected(
                subject,
                Reason.LEVEL_TOO_LOW,
                outdatedManagers.isEmpty()
                        ? "this request needs feature level %s, but the cluster is still upgrading from level %s;"
                                + " retry shortly"
                        : "this request requires feature level (cluster protocol version) %s, but "
                                + "the cluster is at %s; upgrade the software on these managers: %s",
                required,
                cluster.level(),
                String.join(", ", outdatedManagers));
    }

    static boolean isAtLeast(StateTransaction tx, int level) {
        return tx.cluster != null && tx.cluster.level() >= level;
    }

    static @Nullable CommandHandlerResult validate(
            StateTransaction tx, Object subject, @Nullable ManagerEndpoints services) {
        Cluster cluster = tx.cluster;
        if (cluster == null || services == null || services.maxFeatureLevel() >= cluster.level()) {
            return null;
        }
        String template = "the cluster uses feature level %s, but this manager supports only level %s;"
                + " install a newer version";
        return rejected(subject, Reason.LEVEL_TOO_LOW, template, cluster.level(), services.maxFeatureLevel());
    }

    static CommandHandlerResult raise(StateTransaction tx, InternalCommand.RaiseLevel command) {
        Cluster cluster = tx.cluster;
        if (cluster == null || command.level() <= cluster.level()) {
            String message = "the requested feature level is already enabled in this cluster";
            return rejected("level " + command.level(), Reason.INVALID, message);
        }
        List<String> outdatedManagers = managersBelow(tx, command.level());
        if (!outdatedManagers.isEmpty()) {
            String template = "upgrade the managers %s first";
            return rejected(
                    "level " + command.level(), Reason.LEVEL_TOO_LOW, template, String.join(", ", outdatedManagers));
        }
        tx.cluster = cluster.withLevel(command.level());
        tx.events.add(new Event.LevelRaised(command.level()));
        return accepted("level " + command.level(), "from level %s", cluster.level());
    }

    private static List<String> managersBelow(StateTransaction tx, int level) {
        return tx.nodes().values().stream()
                .filter(node -> node.services() != null && node.services().maxFeatureLevel() < level)
                .map(node -> node.name().text())
                .toList();
    }
}
