package io.wgfabric.manager.internal.metrics;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Keeps the last day of a few metrics in memory, for the charts of the web UI. Uses about 1 MB. Thread-safe. */
public final class MetricsHistory {
    /** The length of the shortest interval. Record a sample at least this often. */
    public static final Duration RESOLUTION = Duration.ofSeconds(15);

    /** How long samples are kept. */
    public static final Duration RETENTION = Duration.ofDays(1);

    private static final int INTERVALS = 60;

    /**
     * A manager's recent metrics, divided into 60 intervals of equal length.
     *
     * @param since the time of the oldest sample that the manager has
     * @param start the start of the first interval
     * @param end the end of the last interval, which is still in progress
     * @param stepSeconds the length of each interval
     * @param intervals the intervals for which the manager has samples, oldest first
     */
    public record MetricsHistoryResponse(
            Instant since, Instant start, Instant end, long stepSeconds, List<MetricsInterval> intervals) {}

    /**
     * The metrics of one interval.
     *
     * @param start the start of the interval
     * @param online the number of nodes that were online when the most nodes were offline
     * @param offline the highest number of offline nodes, without devices
     * @param activity what the manager counted during the interval
     */
    public record MetricsInterval(Instant start, int online, int offline, ManagerActivity activity) {
        private MetricsInterval merge(MetricsInterval later) {
            MetricsInterval worst = offline > later.offline ? this : later;
            return new MetricsInterval(start, worst.online, worst.offline, activity.plus(later.activity));
        }

        private void addTo(Map<Instant, MetricsInterval> intervals, Duration step) {
            Instant aligned = floor(start, step);
            intervals.merge(aligned, new MetricsInterval(aligned, online, offline, activity), MetricsInterval::merge);
        }
    }

    private final NavigableMap<Instant, MetricsInterval> samples = new TreeMap<>();
    private ManagerActivity previousTotals = ManagerActivity.NONE;

    /** Records the current node counts and the totals since the manager started, which must not decrease. */
    public synchronized void record(Instant now, int online, int offline, ManagerActivity totals) {
        new MetricsInterval(now, online, offline, totals.minus(previousTotals)).addTo(samples, RESOLUTION);
        previousTotals = totals;
        samples.headMap(now.minus(RETENTION)).clear();
        // The clock may have been set back.
        samples.tailMap(now.plus(RESOLUTION)).clear();
    }

    /**
     * Returns the history that ends with the latest sample.
     *
     * @param period a positive duration, which is rounded up to a multiple of 15 minutes
     * @throws java.util.NoSuchElementException if no sample has been recorded
     */
    public synchronized MetricsHistoryResponse latest(Duration period) {
        Duration step = RESOLUTION.multipliedBy(period.minusNanos(1).dividedBy(RESOLUTION.multipliedBy(INTERVALS)) + 1);
        Instant end = floor(samples.lastKey(), step).plus(step);
        Instant start = end.minus(step.multipliedBy(INTERVALS));
        Map<Instant, MetricsInterval> intervals = new TreeMap<>();
        samples.tailMap(start).values().forEach(sample -> sample.addTo(intervals, step));
        return new MetricsHistoryResponse(
                samples.firstKey(), start, end, step.toSeconds(), List.copyOf(intervals.values()));
    }

    private static Instant floor(Instant time, Duration step) {
        return Instant.ofEpochSecond(Math.floorDiv(time.getEpochSecond(), step.toSeconds()) * step.toSeconds());
    }
}
