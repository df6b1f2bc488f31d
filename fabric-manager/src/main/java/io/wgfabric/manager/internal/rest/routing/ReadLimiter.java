package io.wgfabric.manager.internal.rest.routing;

import static io.wgfabric.core.internal.replica.Futures.await;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Keeps reads from delaying heartbeats and writes. Virtual threads are not preempted, so a request waits for all those
 * that are ready to run before it. Each caller therefore runs only a few reads at a time, and expensive ones run on
 * platform threads. Thread-safe.
 */
public final class ReadLimiter implements AutoCloseable {
    static final int MAX_READS_PER_CALLER = 16;

    static final int MAX_PENDING_PER_CALLER = 1_024;

    static final int MAX_QUEUED_EXPENSIVE_READS = 256;

    /** @param reads the number of the caller's reads that run or wait */
    private record Share(Semaphore turns, int reads) {
        Share plus(int count) {
            return new Share(turns, reads + count);
        }
    }

    private final Map<String, Share> shares = new ConcurrentHashMap<>();
    private final ThreadPoolExecutor expensiveReads;

    public ReadLimiter() {
        int threads = Runtime.getRuntime().availableProcessors();
        expensiveReads = new ThreadPoolExecutor(
                threads,
                threads,
                1,
                TimeUnit.MINUTES,
                new LinkedBlockingQueue<>(MAX_QUEUED_EXPENSIVE_READS),
                Thread.ofPlatform().name("fabric-read").daemon().factory());
        expensiveReads.allowCoreThreadTimeOut(true);
    }

    /** Waits until the caller may run another read. Each call that returns needs one of {@link #endTurn}. */
    void awaitTurn(String caller) {
        Share share = shares.compute(caller, (_, old) -> {
            if (old != null && old.reads() == MAX_PENDING_PER_CALLER) {
                throw ProblemDetailsException.overloaded("too many of this caller's reads are waiting; retry later");
            }
            return old == null ? new Share(new Semaphore(MAX_READS_PER_CALLER, true), 1) : old.plus(1);
        });
        share.turns().acquireUninterruptibly();
    }

    void endTurn(String caller) {
        shares.computeIfPresent(caller, (_, share) -> {
            share.turns().release();
            return share.reads() == 1 ? null : share.plus(-1);
        });
    }

    <T> T runExpensive(Supplier<T> work) {
        CompletableFuture<T> result;
        try {
            result = CompletableFuture.supplyAsync(work, expensiveReads);
        } catch (RejectedExecutionException e) {
            throw ProblemDetailsException.overloaded("too many expensive queries are waiting; retry later");
        }
        return await(result);
    }

    @Override
    public void close() {
        expensiveReads.shutdown();
    }
}
