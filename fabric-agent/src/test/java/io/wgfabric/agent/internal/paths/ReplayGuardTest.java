package io.wgfabric.agent.internal.paths;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ReplayGuardTest {
    private final ReplayGuard receiver = new ReplayGuard();

    private List<Long> accepted(long now, long... numbers) {
        long nonce = receiver.lastReceived().nonce();
        return LongStream.of(numbers)
                .filter(number -> receiver.accept(new ReplayGuard.Sequence(nonce, number), now))
                .boxed()
                .toList();
    }

    @Test
    void acceptsReorderedChecksOnce() {
        assertEquals(List.of(3L, 1L, 5L, 2L, 4L), accepted(0, 3, 1, 3, 5, 1, 2, 3, 4, 4, 5, 0, Long.MIN_VALUE));
    }

    @Test
    void rejectsChecksBehindTheWindow() {
        assertEquals(List.of(1L, 65L, 2L, 200L, 137L), accepted(0, 1, 65, 1, 2, 200, 136, 137, 65));
    }

    @Test
    void rejectsWithheldCheck() {
        assertEquals(List.of(2L), accepted(0, 2));
        assertEquals(List.of(3L), accepted(ReplayGuard.MAX_REORDER_MILLIS + 1, 3, 1));
    }
}
