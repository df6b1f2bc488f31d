package io.wgfabric.core.manager;

import io.wgfabric.api.Command;
import io.wgfabric.api.FabricView;
import io.wgfabric.core.presence.NodePresenceTracker;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Submits the commands that {@link FailoverPlanner} plans, one plan at a time. */
final class FailoverController {
    private final CommandSubmitter submitter;
    private final NodePresenceTracker presence;
    private CompletionStage<?> pending = CompletableFuture.completedFuture(null);

    FailoverController(CommandSubmitter submitter, NodePresenceTracker presence) {
        this.submitter = submitter;
        this.presence = presence;
    }

    void reconcile(FabricView view) {
        if (pending.toCompletableFuture().isDone()) {
            int sequence = 0;
            for (Command command : new FailoverPlanner(view, presence).plan()) {
                pending = submitter.submit("failover:" + view.revision() + ":" + sequence++, command);
            }
        }
    }
}
