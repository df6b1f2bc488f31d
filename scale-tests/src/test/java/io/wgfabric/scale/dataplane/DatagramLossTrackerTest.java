package io.wgfabric.scale.dataplane;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

final class DatagramLossTrackerTest {
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final DatagramLossTracker tracker = new DatagramLossTracker(7);

    private void receive(long sequence, long sentMillis, long nowMillis) {
        tracker.add(sequence, sentMillis * NANOS_PER_MILLI, nowMillis * NANOS_PER_MILLI);
    }

    @Test
    void distinguishesLostDuplicateAndReorderedDatagrams() {
        receive(0, 0, 1);
        receive(1, 5, 6);
        receive(3, 15, 16);
        receive(2, 10, 17);
        receive(3, 15, 18);
        receive(5, 25, 26);
        UdpReceiveStats stats = tracker.stats();
        assertEquals(5, stats.received());
        assertEquals(List.of(4), stats.missing());
        assertEquals(1, stats.duplicates());
        assertEquals(1, stats.overtaken());
        assertEquals(10, stats.longestGapMillis());
        assertEquals(7, stats.longestDelayMillis());
        assertEquals(List.of(), stats.silences());
    }

    @Test
    void reportsGapDurationAndLostDatagrams() {
        receive(0, 0, 1);
        receive(100, 500, 501);
        assertEquals(
                List.of(new UdpReceiveStats.ArrivalGap(NANOS_PER_MILLI, 500, 99)),
                tracker.stats().silences());
    }
}
