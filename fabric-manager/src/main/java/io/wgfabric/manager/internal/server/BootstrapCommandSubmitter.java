package io.wgfabric.manager.internal.server;

import io.wgfabric.api.Actor;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.log.ReplicatedLogException;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Submits commands on the first manager of a new or restored cluster. */
public final class BootstrapCommandSubmitter {
    /** The time allowed for the manager to elect itself and commit a command. */
    private static final long TIMEOUT_SECONDS = 15;

    private BootstrapCommandSubmitter() {}

    /** Submits a command and waits until it commits. Retries, because there is no leader at first. */
    public static void submit(FabricStateReplica fabric, Actor actor, String requestId, Command command) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        while (true) {
            try {
                fabric.submit(actor, new RequestId(requestId), command)
                        .toCompletableFuture()
                        .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .join()
                        .orThrow();
                return;
            } catch (CompletionException e) {
                if (e.getCause() instanceof TimeoutException) {
                    String message = "timed out waiting for this manager to become the leader";
                    throw new ReplicatedLogException(ReplicatedLogException.Outcome.UNKNOWN, message, e);
                }
                if (!(e.getCause() instanceof ReplicatedLogException) || System.nanoTime() >= deadline) {
                    throw e;
                }
                Sleeper.sleepMillis(20);
            }
        }
    }
}
