package io.wgfabric.manager.internal.rest;

import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.overloaded;

import io.wgfabric.api.common.RequestId;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.command.InternalCommand;
import io.wgfabric.core.internal.state.model.FabricState;
import io.wgfabric.manager.internal.rest.auth.AuthFilter;
import io.wgfabric.manager.internal.rest.routing.AsyncRestResponder;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;

/** Handles {@code GET /v1/backup}. The response is an encrypted copy of the latest quorum-confirmed state. */
final class BackupResource {
    /** Allows only one backup at a time. A backup needs several times as much memory as the cluster state. */
    private final Semaphore permit = new Semaphore(1);

    private final RestApiDependencies context;
    private final AsyncRestResponder support;
    private final AuthFilter auth;

    BackupResource(RestApiDependencies context, AsyncRestResponder support, AuthFilter auth) {
        this.auth = auth;
        this.context = context;
        this.support = support;
    }

    void backup(RestExchange exchange) {
        auth.rateLimitAudited(exchange.caller());
        if (!permit.tryAcquire()) {
            throw overloaded("another backup is in progress; retry later");
        }
        // The audit entry comes first, so that there is no download without one.
        CompletionStage<FabricState> state = context.fabric()
                .submit(
                        exchange.actor(),
                        new RequestId("backup:" + UUID.randomUUID()),
                        new InternalCommand.DownloadBackup())
                .thenApply(CommandOutcome::orThrow)
                .thenCompose(audited -> context.fabric().freshState());
        support.respondWithBytes(exchange, state, this::seal, permit::release);
    }

    private byte[] seal(FabricState state) {
        return context.keyring().backup(state, context.clock().instant());
    }
}
