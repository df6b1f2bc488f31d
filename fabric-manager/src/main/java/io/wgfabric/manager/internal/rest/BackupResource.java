package io.wgfabric.manager.internal.rest;

import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.overloaded;

import io.wgfabric.core.internal.state.model.FabricState;
import io.wgfabric.manager.internal.rest.routing.AsyncRestResponder;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import java.util.concurrent.Semaphore;

/** Handles {@code GET /v1/backup}. The response is an encrypted copy of the latest quorum-confirmed state. */
final class BackupResource {
    /** Allows only one backup at a time. A backup needs several times as much memory as the cluster state. */
    private final Semaphore permit = new Semaphore(1);

    private final RestApiDependencies context;
    private final AsyncRestResponder support;

    BackupResource(RestApiDependencies context, AsyncRestResponder support) {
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
