package io.wgfabric.manager.rest;

import static io.wgfabric.manager.rest.routing.ProblemDetailsException.overloaded;

import io.wgfabric.core.state.model.FabricState;
import io.wgfabric.manager.rest.routing.AsyncResponder;
import io.wgfabric.manager.rest.routing.RestExchange;
import java.util.concurrent.Semaphore;

/** Handles {@code GET /v1/backup}: returns an encrypted copy of the latest quorum-confirmed state. */
final class BackupResource {
    /** Allows only one backup at a time, because each uses several times the state's size in memory. */
    private final Semaphore permit = new Semaphore(1);

    private final RestApiContext context;
    private final AsyncResponder support;

    BackupResource(RestApiContext context, AsyncResponder support) {
        this.context = context;
        this.support = support;
    }

    void backup(RestExchange exchange) {
        if (!permit.tryAcquire()) {
            throw overloaded("another backup is in progress; retry later");
        }
        support.respondWithBytes(exchange, context.fabric().freshState(), this::seal, permit::release);
    }

    private byte[] seal(FabricState state) {
        return context.keyring().backup(state, context.clock().instant());
    }
}
