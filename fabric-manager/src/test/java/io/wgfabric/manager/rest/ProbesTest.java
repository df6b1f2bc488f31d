package io.wgfabric.manager.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProbesTest {
    private static final long SECOND = 1_000_000_000L;

    private boolean answers = true;
    private int sent;
    private long now;

    /** The seconds at which the node was known to be there. */
    private final List<Long> alive = new ArrayList<>();

    private final Probes probes = new Probes(() -> {
        sent++;
        return () -> answers;
    });

    private void pass(long seconds) {
        for (long i = 0; i < seconds; i++) {
            probes.tend(now, ago -> alive.add((now - ago.toNanos()) / SECOND));
            now += SECOND;
        }
    }

    @Test
    void nobodyIsProbedWhoHasNotAsked() {
        assertFalse(probes.heartbeat(false, now));
        pass(20);
        assertEquals(0, sent);
    }

    @Test
    void aNodeMayRestOnceItsStreamHasAnswered_andCountsAsThereWhenItWasAsked() {
        assertFalse(probes.heartbeat(true, now));
        pass(12);
        assertTrue(probes.heartbeat(true, now));
        assertEquals(List.of(0L, 5L, 10L), alive);
        assertFalse(probes.heartbeat(false, now));
        pass(12);
        assertEquals(3, sent);
    }

    @Test
    void aStreamThatIsSilentShowsNothing() {
        assertFalse(probes.heartbeat(true, now));
        pass(2);
        answers = false;
        pass(10);
        assertFalse(probes.heartbeat(true, now));
        assertEquals(List.of(0L), alive);
    }

    @Test
    void aStreamShowsNothingOfANodeWhoseHeartbeatsHaveEnded() {
        assertFalse(probes.heartbeat(true, now));
        pass(Duration.ofMinutes(5).toSeconds());
        assertEquals(50, alive.get(alive.size() - 1));
    }
}
