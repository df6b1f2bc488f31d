package io.wgfabric.manager.rest;

import io.wgfabric.core.state.FabricState;
import io.wgfabric.core.wire.ProblemType;
import java.util.concurrent.Semaphore;

/** Answers {@code GET /v1/backup} with the newest state, confirmed by a majority and sealed as a whole. */
final class BackupRoute {
    /** Allows one backup at a time, since each costs a few times the state's size in memory. */
    private final Semaphore free = new Semaphore(1);

    private final Core core;
    private final Answers answers;

    BackupRoute(Core core, Answers answers) {
        this.core = core;
        this.answers = answers;
    }

    void backup(Exchange exchange) {
        if (!free.tryAcquire()) {
            throw new ProblemException(503, ProblemType.OVERLOADED, "a backup is being made already; ask again");
        }
        answers.laterBytes(exchange, core.fabric().freshState(), this::seal, free::release);
    }

    private byte[] seal(FabricState state) {
        return core.keyring().backup(state, core.clock().instant());
    }
}
