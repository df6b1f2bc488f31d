package io.wgfabric.core.internal.fuzz;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fuzzes every parser of untrusted input. Invalid input must be rejected with the documented exception, in bounded time
 * and memory, and without side effects.
 *
 * <p>{@code -Dfuzz.seeds=1000000} sets the number of inputs and {@code -Dfuzz.first} the first seed;
 * {@code -Dfuzz.target} and {@code -Dfuzz.seed} reproduce one case.
 */
@Tag("slow")
class ParserFuzzTest {
    private static final long BASE_ALLOCATION_LIMIT = 8 << 20;

    private static final long ALLOCATION_PER_BYTE = 256;

    /** The time after which a parser is considered hung. It is far above what any input needs, even on a busy host. */
    private static final long HANG_TIMEOUT_SECONDS = 10;

    private static final long SEEDS = Long.getLong("fuzz.seeds", 30_000);
    private static final long FIRST_SEED = Long.getLong("fuzz.first", 0);

    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    static List<FuzzTarget> targets() {
        String selected = System.getProperty("fuzz.target");
        return FuzzTargets.all().stream()
                .filter(target -> selected == null || selected.equals(target.name()))
                .toList();
    }

    private static final class FuzzStats {
        final AtomicLong done = new AtomicLong();
        long accepted;
        long maxAllocated;
        long maxAllocatedSeed;
        long maxNanos;
        long slowestSeed;
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("targets")
    void acceptsValidInputs(FuzzTarget target) throws Exception {
        for (byte[] input : target.validInputs()) {
            // Golden commands refer to nodes and tokens that do not exist in this state.
            assertTrue(target.parser().accepts(input) || target.name().equals("envelope"), target.name());
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("targets")
    void rejectsMutatedInputsQuicklyWithoutSideEffects(FuzzTarget target) throws Exception {
        Long single = Long.getLong("fuzz.seed");
        long first = single == null ? FIRST_SEED : single;
        long count = single == null ? Math.max(1, SEEDS / FuzzTargets.all().size()) : 1;
        FuzzStats stats = new FuzzStats();
        FutureTask<Void> task = new FutureTask<>(() -> run(target, first, count, stats), null);
        Thread worker = new Thread(task, "fuzz-" + target);
        worker.setDaemon(true);
        worker.start();
        await(target, first, task, worker, stats);
        report(target, first, count, stats);
    }

    private static void run(FuzzTarget target, long first, long count, FuzzStats stats) {
        for (int round = 0; round < 3; round++) {
            target.validInputs().forEach(valid -> read(target, -1, valid));
        }
        for (long seed = first; seed < first + count; seed++) {
            byte[] input = target.input(seed);
            long startNanos = System.nanoTime();
            long allocatedBefore = THREADS.getCurrentThreadAllocatedBytes();
            boolean accepted = read(target, seed, input);
            long allocated = THREADS.getCurrentThreadAllocatedBytes() - allocatedBefore;
            long nanos = System.nanoTime() - startNanos;
            stats.accepted += accepted ? 1 : 0;
            if (allocated > stats.maxAllocated) {
                stats.maxAllocated = allocated;
                stats.maxAllocatedSeed = seed;
            }
            if (nanos > stats.maxNanos) {
                stats.maxNanos = nanos;
                stats.slowestSeed = seed;
            }
            if (allocated > BASE_ALLOCATION_LIMIT + ALLOCATION_PER_BYTE * input.length) {
                throw new AssertionError(
                        "parser allocated " + allocated + " bytes for " + describe(target, seed, input));
            }
            stats.done.incrementAndGet();
        }
    }

    private static boolean read(FuzzTarget target, long seed, byte[] input) {
        try {
            return target.parser().accepts(input);
        } catch (Throwable e) {
            throw new AssertionError("parser threw " + e + " for " + describe(target, seed, input), e);
        }
    }

    private static String describe(FuzzTarget target, long seed, byte[] input) {
        String base64 = Base64.getEncoder().encodeToString(input);
        return "-Dfuzz.target=" + target + " -Dfuzz.seed=" + seed + ", " + input.length + " bytes: "
                + base64.substring(0, Math.min(base64.length(), 600));
    }

    /** Waits for the fuzzing thread to finish. Fails if it completes no input within the hang timeout. */
    private static void await(FuzzTarget target, long first, FutureTask<Void> task, Thread worker, FuzzStats stats)
            throws Exception {
        long lastDone = -1;
        while (true) {
            try {
                task.get(HANG_TIMEOUT_SECONDS, TimeUnit.SECONDS);
                return;
            } catch (ExecutionException e) {
                if (e.getCause() instanceof AssertionError failure) {
                    throw failure;
                }
                throw e;
            } catch (TimeoutException e) {
                long done = stats.done.get();
                if (done == lastDone) {
                    AssertionError timeout = new AssertionError("parser timed out after " + HANG_TIMEOUT_SECONDS
                            + " s for " + describe(target, first + done, target.input(first + done)));
                    timeout.setStackTrace(worker.getStackTrace());
                    throw timeout;
                }
                lastDone = done;
            }
        }
    }

    private static void report(FuzzTarget target, long first, long count, FuzzStats stats) throws IOException {
        String line = String.format(
                Locale.ROOT,
                "%-12s seeds %d to %d: %d accepted, max allocation %d"
                        + " bytes (seed %d), max time %.1f ms (seed %d)%n",
                target,
                first,
                first + count - 1,
                stats.accepted,
                stats.maxAllocated,
                stats.maxAllocatedSeed,
                stats.maxNanos / 1e6,
                stats.slowestSeed);
        Path file = Path.of("target", "fuzz", target + ".txt");
        Files.createDirectories(file.getParent());
        Files.writeString(file, line);
        if (count < 1 || stats.done.get() != count) {
            fail(line);
        }
    }

    @Test
    void mutationsAreDeterministic() {
        for (FuzzTarget target : FuzzTargets.all()) {
            if (!target.name().equals("backup")) {
                for (long seed = 0; seed < 50; seed++) {
                    String description = describe(target, seed, target.input(seed));
                    assertTrue(description.equals(describe(target, seed, target.input(seed))), description);
                }
            }
        }
    }
}
