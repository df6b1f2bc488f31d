package io.wgfabric.core.internal.command;

import io.wgfabric.api.Actor;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.FabricStateView;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CompletionStage;

/** Submits the Raft leader's maintenance commands. Failures are only logged, because a later tick retries. */
public final class CommandSubmitter {
    private static final Logger LOGGER = System.getLogger(CommandSubmitter.class.getName());

    private final StateReplica fabric;
    private final InstantSource clock;

    public CommandSubmitter(StateReplica fabric, InstantSource clock) {
        this.fabric = fabric;
        this.clock = clock;
    }

    /** Returns the timestamp for a new command. This is the later of the local time and the replicated state's time. */
    public Instant commandTime(FabricStateView view) {
        Instant now = clock.instant();
        return now.isBefore(view.time()) ? view.time() : now;
    }

    public CompletionStage<CommandOutcome> submit(String request, Command command) {
        return fabric.submit(Actor.system("leader"), new RequestId(request), command)
                .whenComplete((outcome, failure) -> {
                    if (failure != null) {
                        LOGGER.log(Level.DEBUG, "Command {0} was not committed: {1}", request, failure.getMessage());
                    } else if (outcome instanceof CommandOutcome.Rejected rejected) {
                        String reason = rejected.rejection().message();
                        LOGGER.log(Level.DEBUG, "Command {0} was rejected: {1}", request, reason);
                    }
                });
    }
}
