package io.wgfabric.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.api.Watch;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.awaitility.Awaitility;

/** Lets a test wait for the calls to the listener of a watch. */
final class RecordingListener<T> implements Watch.Listener<T> {
    private final BlockingQueue<T> changes = new LinkedBlockingQueue<>();
    private final CompletableFuture<RuntimeException> failure = new CompletableFuture<>();
    private final Consumer<T> reaction;

    RecordingListener() {
        this(change -> {});
    }

    /** @param reaction runs after each change has been recorded */
    RecordingListener(Consumer<T> reaction) {
        this.reaction = reaction;
    }

    @Override
    public void onChange(T change) {
        changes.add(change);
        reaction.accept(change);
    }

    @Override
    public void onError(RuntimeException cause) {
        failure.complete(cause);
    }

    T next() {
        Awaitility.await()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(2))
                .atMost(Duration.ofMinutes(1))
                .until(() -> !changes.isEmpty() || failure.isDone());
        if (changes.isEmpty()) {
            throw new AssertionError("the watch has ended", failure.join());
        }
        return changes.remove();
    }

    RuntimeException awaitFailure() {
        return failure.orTimeout(1, TimeUnit.MINUTES).join();
    }

    void assertNoMoreCalls() {
        assertEquals(List.of(), List.copyOf(changes));
        assertFalse(failure.isDone(), () -> failure.join().toString());
    }
}
