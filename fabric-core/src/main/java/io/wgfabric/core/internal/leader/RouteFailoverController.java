package io.wgfabric.core.internal.leader;

import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandSubmitter;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Submits the commands that {@link RouteFailoverPlanner} plans, one plan at a time. */
public final class RouteFailoverController {
    private final CommandSubmitter submitter;
    private final NodePresenceTracker presence;
    private CompletionStage<?> pending = CompletableFuture.completedFuture(null);

    public RouteFailoverController(CommandSubmitter submitter, NodePresenceTracker presence) {
        this.submitter = submitter;
        this.presence = presence;
    }

    public void reconcile(FabricStateView view) {
        if (pending.toCompletableFuture().isDone()) {
            int sequence = 0;
            for (Command command : new RouteFailoverPlanner(view, presence).plan()) {
                pending = submitter.submit("failover:" + view.revision() + ":" + sequence++, command);
            }
        }
    }
}
