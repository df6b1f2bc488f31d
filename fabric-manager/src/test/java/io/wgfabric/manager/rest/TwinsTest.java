package io.wgfabric.manager.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.NodeId;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class TwinsTest {
    private static final NodeId NODE = NodeId.of(7);
    private static final Duration BEAT = Duration.ofSeconds(5);

    private final AtomicLong nanos = new AtomicLong(1);
    private final Twins twins = new Twins(nanos::get);

    private void hear(String program, String from) {
        nanos.addAndGet(BEAT.toNanos());
        twins.heard(NODE, program, from);
    }

    @Test
    void whoStartsAgainOrMovesIsOneNode() {
        for (String program : new String[] {"a", "a", "b", "b", "c"}) {
            hear(program, "10.0.0." + (int) program.charAt(0));
            assertEquals(Optional.empty(), twins.of(NODE), program);
        }
        twins.heard(NODE, null, "10.0.0.9");
        assertEquals(Optional.empty(), twins.of(NODE));
    }

    @Test
    void whoSpeaksInTurnsWithAnotherIsTold_untilOneOfThemIsGone() {
        hear("a", "10.0.0.5");
        hear("b", "10.0.0.9");
        hear("a", "10.0.0.5");
        String told = twins.of(NODE).orElseThrow();
        assertTrue(told.startsWith("runs in two places, 10.0.0.5 and 10.0.0.9, "), told);
        hear("b", "10.0.0.9");
        assertEquals(told, twins.of(NODE).orElseThrow(), "the same line, whoever asks");
        for (int beat = 0; beat < 20; beat++) {
            hear("b", "10.0.0.9");
        }
        assertEquals(Optional.empty(), twins.of(NODE));
    }
}
