package io.wgfabric.manager.internal.rest.routing;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ReadLimiterTest {
    private final ReadLimiter limiter = new ReadLimiter();
    private final CompletableFuture<String> release = new CompletableFuture<>();
    private final AtomicInteger started = new AtomicInteger();

    @AfterEach
    void close() {
        release.complete("done");
        limiter.close();
    }

    private String blockedRead() {
        started.incrementAndGet();
        return release.join();
    }

    private String inTurn(String caller, Supplier<String> read) {
        limiter.awaitTurn(caller);
        try {
            return read.get();
        } finally {
            limiter.endTurn(caller);
        }
    }

    private static List<CompletableFuture<String>> start(int count, Supplier<String> read) {
        return Stream.generate(() -> CompletableFuture.supplyAsync(read, Thread::startVirtualThread))
                .limit(count)
                .toList();
    }

    @Test
    void callerWaitsForItsOwnReadsButNotForThoseOfAnother() {
        var reads = start(3 * ReadLimiter.MAX_READS_PER_CALLER, () -> inTurn("viewer", this::blockedRead));
        await().until(() -> started.get() >= ReadLimiter.MAX_READS_PER_CALLER);

        assertEquals("served", inTurn("admin", () -> "served"));
        assertEquals(ReadLimiter.MAX_READS_PER_CALLER, started.get());

        release.complete("done");
        reads.forEach(read -> assertEquals("done", read.join()));
    }

    @Test
    void readBeyondTheCallersQueueIsRefused() {
        assertSomeAreRefused(start(ReadLimiter.MAX_PENDING_PER_CALLER + 1, () -> inTurn("viewer", this::blockedRead)));

        assertEquals("served", inTurn("viewer", () -> "served"));
    }

    @Test
    void expensiveReadBeyondTheQueueIsRefused() {
        int threads = Runtime.getRuntime().availableProcessors();
        assertSomeAreRefused(start(
                threads + ReadLimiter.MAX_QUEUED_EXPENSIVE_READS + 1, () -> limiter.runExpensive(this::blockedRead)));
    }

    private void assertSomeAreRefused(List<CompletableFuture<String>> reads) {
        await().until(() -> reads.stream().anyMatch(CompletableFuture::isDone));
        release.complete("done");

        List<String> results = reads.stream()
                .map(read -> read.exceptionally(
                                failure -> ProblemDetails.of(failure).slug())
                        .join())
                .filter(result -> !result.equals("done"))
                .distinct()
                .toList();
        assertEquals(List.of("overloaded"), results);
    }
}
