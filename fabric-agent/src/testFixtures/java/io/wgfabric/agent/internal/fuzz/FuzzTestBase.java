package io.wgfabric.agent.internal.fuzz;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A coverage-guided fuzz test. An ordinary build replays its seeds and its corpus, and {@code .ci/fuzz} searches for new
 * inputs. An input is a string with one character per byte, so that tests can split it and replace placeholders.
 *
 * <p>The corpus is the resource {@code /fuzz/CLASS.txt}. Each line holds an input in Base64 and an optional comment.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class FuzzTestBase {
    /** Separates the parts of an input. Unlike a length prefix, it survives mutations that insert bytes. */
    protected static final String SEPARATOR = "~~~";

    protected static final int TIMEOUT_SECONDS = 30;

    private static final int MAX_PARTS = 16;
    private static final long MAX_ALLOCATED_BYTES = 16 << 20;
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    /** Returns valid inputs. They must all be accepted, which shows that the test reaches the code behind the parser. */
    protected abstract List<String> seeds() throws Exception;

    /** Passes an input to the code under test, checks the result, and returns whether the input was accepted. */
    protected abstract boolean run(String input) throws Exception;

    @Test
    @Timeout(value = 4 * TIMEOUT_SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    final void acceptsSeedsAndSurvivesCorpus() throws Exception {
        for (String seed : seeds()) {
            assertTrue(run(seed), "rejected seed: " + seed);
        }
        for (byte[] input : corpus()) {
            assertDoesNotThrow(() -> fuzz(input), Base64.getEncoder().encodeToString(input));
        }
    }

    /** Jazzer tags this method, so an ordinary build neither runs it nor loads the instrumentation agent. */
    @MethodSource("initialInputs")
    @FuzzTest
    public final void fuzz(byte[] input) throws Exception {
        // The first run may load classes.
        if (measureAllocation(input) > MAX_ALLOCATED_BYTES) {
            long allocated = measureAllocation(input);
            assertTrue(allocated <= MAX_ALLOCATED_BYTES, "allocated " + allocated + " bytes");
        }
    }

    /** Counts only this thread. The heap limit in {@code .ci/fuzz} covers the others, and leaks. */
    private long measureAllocation(byte[] input) throws Exception {
        long before = THREADS.getCurrentThreadAllocatedBytes();
        run(text(input));
        return THREADS.getCurrentThreadAllocatedBytes() - before;
    }

    protected final Stream<byte[]> initialInputs() throws Exception {
        return Stream.concat(seeds().stream().map(FuzzTestBase::bytes), corpus().stream());
    }

    private List<byte[]> corpus() throws IOException {
        String name = "/fuzz/" + getClass().getSimpleName() + ".txt";
        try (InputStream in = Objects.requireNonNull(getClass().getResourceAsStream(name), name)) {
            return text(in.readAllBytes())
                    .lines()
                    .map(line -> Base64.getDecoder().decode(line.split(" #", 2)[0]))
                    .toList();
        }
    }

    protected static List<String> parts(String input) {
        return List.of(input.split(SEPARATOR, MAX_PARTS));
    }

    protected static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    protected static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }
}
