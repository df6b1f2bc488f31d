package io.wgfabric.manager.internal.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.cluster.ClusterApi.ManagerActivity;
import io.wgfabric.api.cluster.ClusterApi.MetricsInterval;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class MetricsHistoryTest {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final Duration HOUR = Duration.ofHours(1);

    private final MetricsHistory history = new MetricsHistory();

    private static ManagerActivity activity(long scale) {
        return new ManagerActivity(scale, 2 * scale, 3 * scale, 4 * scale, 5 * scale, 6 * scale, 7 * scale, 8 * scale);
    }

    @Test
    void intervalHasTheIncreaseOfCountersAndTheWorstOutage() {
        history.record(START, 5, 0, activity(1));
        history.record(START.plusSeconds(20), 3, 2, activity(2));
        history.record(START.plusSeconds(59), 5, 0, activity(4));
        history.record(START.plusSeconds(190), 6, 0, activity(5));

        assertEquals(
                List.of(
                        new MetricsInterval(START, 3, 2, activity(4)),
                        new MetricsInterval(START.plusSeconds(180), 6, 0, activity(1))),
                history.latest(HOUR).intervals());
        assertEquals(4, history.latest(Duration.ofMinutes(1)).intervals().size());
    }

    @Test
    void keepsOneDayAndReturnsSixtyIntervals() {
        for (int minute = 0; minute <= 48 * 60; minute++) {
            history.record(START.plusSeconds(60L * minute), 1, 0, activity(minute));
        }

        var day = history.latest(MetricsHistory.RETENTION);
        assertEquals(START.plus(Duration.ofDays(1)), day.since());
        assertEquals(60, day.intervals().size());
        assertEquals(activity(24), day.intervals().get(0).activity());
    }

    @Test
    void continuesAfterTheClockIsSetBack() {
        history.record(START.plus(Duration.ofDays(365)), 1, 0, activity(1));
        history.record(START, 2, 0, activity(3));

        assertEquals(
                List.of(new MetricsInterval(START, 2, 0, activity(2))),
                history.latest(HOUR).intervals());
    }
}
