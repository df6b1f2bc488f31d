package io.wgfabric.core.internal.managers;

import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.nodes.ManagerEndpoints;
import io.wgfabric.core.internal.command.CommandSubmitter;
import io.wgfabric.core.internal.managers.ManagerCommands.RaiseFeatureLevel;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Enables new commands (raises the cluster's feature level) once all managers support them. */
public final class FeatureLevelUpgradeController {
    private final CommandSubmitter submitter;
    private CompletionStage<?> pending = CompletableFuture.completedFuture(null);

    public FeatureLevelUpgradeController(CommandSubmitter submitter) {
        this.submitter = submitter;
    }

    public void reconcile(FabricStateView view) {
        int level = view.cluster().map(Cluster::featureLevel).orElse(Integer.MAX_VALUE);
        OptionalInt supported = view.managers().stream()
                .map(Node::services)
                .filter(Objects::nonNull)
                .mapToInt(ManagerEndpoints::maxFeatureLevel)
                .min();
        if (supported.isPresent()
                && supported.getAsInt() > level
                && pending.toCompletableFuture().isDone()) {
            int target = supported.getAsInt();
            pending = submitter.submit("level:" + target + ":" + view.revision(), new RaiseFeatureLevel(target));
        }
    }
}
