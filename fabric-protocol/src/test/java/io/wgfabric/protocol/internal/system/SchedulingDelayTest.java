package io.wgfabric.protocol.internal.system;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SchedulingDelayTest {
    private final SchedulingDelay delay = new SchedulingDelay();

    private long timeoutAfter(long... lateMillis) {
        LongStream.of(lateMillis).forEach(delay::record);
        return delay.extend(1_000);
    }

    @Test
    void ignoresSinglePausesAndShortDelays() {
        assertEquals(1_000, timeoutAfter(15, 60_000, 15, 15, 900, 15, 15, -1, 15));
    }

    @Test
    void extendsTimeoutsFromTheStartIfTheMainThreadHadToWait() {
        delay.recordThreadTimes(100, 250);
        assertEquals(1_000, timeoutAfter());
        delay.recordThreadTimes(100, 600);
        assertEquals(6_000, timeoutAfter(0, 0, 0, 0));
        assertEquals(1_000, timeoutAfter(0));
    }

    @Test
    void logsStarvationOnceAndNotDuringStartup() {
        Logger logger = Logger.getLogger(SchedulingDelay.class.getName());
        Thread testThread = Thread.currentThread();
        List<Level> levels = new ArrayList<>();
        logger.setFilter(entry -> Thread.currentThread().equals(testThread) && levels.add(entry.getLevel()));
        try {
            delay.recordThreadTimes(100, 600);
            assertEquals(List.of(), levels);
            assertEquals(6_000, timeoutAfter(60, 60));
            assertEquals(List.of(Level.INFO), levels);
        } finally {
            logger.setFilter(null);
        }
    }

    @Test
    void extendsTimeoutsWithinBoundsUntilTimersArePunctualAgain() {
        assertEquals(1_000, timeoutAfter(30, 30, 30, 30, 30));
        assertEquals(8_000, timeoutAfter(900, 900, 900, 900, 900));
        assertEquals(3_000, timeoutAfter(30, 30, 30, 30, 30));
        assertEquals(1_000, timeoutAfter(0, 0, 0, 0, 0));
    }
}
