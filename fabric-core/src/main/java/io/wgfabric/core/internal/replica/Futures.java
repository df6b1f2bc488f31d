package io.wgfabric.core.internal.replica;

import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Lets blocking code wait for the asynchronous parts of a manager, such as the Raft log. */
public final class Futures {
    private Futures() {}

    /**
     * Waits for a stage, which must have a timeout of its own. Throws an unchecked failure as it is, and any other in a
     * {@link CompletionException}.
     */
    public static <T extends @Nullable Object> T await(CompletionStage<T> stage) {
        try {
            return stage.toCompletableFuture().join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}
