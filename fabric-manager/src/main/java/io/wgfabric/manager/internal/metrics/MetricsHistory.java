package io.wgfabric.manager.internal.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.wgfabric.api.cluster.ClusterApi.ManagerActivity;
import io.wgfabric.api.cluster.ClusterApi.MetricsHistoryInfo;
import io.wgfabric.api.cluster.ClusterApi.MetricsInterval;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Keeps the last day of a few metrics in memory, for the charts of the web UI. Uses about 1 MB. Thread-safe. */
public final class MetricsHistory {
    /** The length of the shortest interval. Record a sample at least this often. */
    public static final Duration RESOLUTION = Duration.ofSeconds(15);

    /** How long samples are kept. */
    public static final Duration RETENTION = Duration.ofDays(1);

    private static final int INTERVALS = 60;

    private final NavigableMap<Instant, MetricsInterval> samples = new TreeMap<>();
    private ManagerActivity previousTotals = ManagerActivity.NONE;

    /** Records the current node counts and the totals since the manager started, which must not decrease. */
    public synchronized void record(Instant now, int online, int offline, ManagerActivity totals) {
        add(new MetricsInterval(now, online, offline, totals.minus(previousTotals)), samples, RESOLUTION);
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
    public synchronized MetricsHistoryInfo latest(Duration period) {
        Duration step = RESOLUTION.multipliedBy(period.minusNanos(1).dividedBy(RESOLUTION.multipliedBy(INTERVALS)) + 1);
        Instant end = floor(samples.lastKey(), step).plus(step);
        Instant start = end.minus(step.multipliedBy(INTERVALS));
        Map<Instant, MetricsInterval> intervals = new TreeMap<>();
        samples.tailMap(start).values().forEach(sample -> add(sample, intervals, step));
        return new MetricsHistoryInfo(
                samples.firstKey(), start, end, step.toSeconds(), List.copyOf(intervals.values()));
    }

    private static Instant floor(Instant time, Duration step) {
        return Instant.ofEpochSecond(Math.floorDiv(time.getEpochSecond(), step.toSeconds()) * step.toSeconds());
    }

    /**
     * Returns the totals since a manager started.
     *
     * @throws io.micrometer.core.instrument.search.MeterNotFoundException if the registry is not a manager's
     */
    public static ManagerActivity totals(MeterRegistry registry) {
        Timer rotations =
                registry.get("fabric.key.rotation").tag("outcome", "completed").timer();
        Timer commits = registry.get("fabric.raft.commit.latency").timer();
        return new ManagerActivity(
                sum(registry, "fabric.node.joins"),
                sum(registry, "fabric.node.departures"),
                rotations.count(),
                (long) rotations.totalTime(TimeUnit.MICROSECONDS),
                commits.count(),
                (long) commits.totalTime(TimeUnit.MICROSECONDS),
                (long) registry.get("fabric.relay.forwarded.bytes")
                        .functionCounter()
                        .count(),
                sum(registry, "fabric.http.rejections"));
    }

    private static long sum(MeterRegistry registry, String name) {
        return (long) registry.get(name).counters().stream()
                .mapToDouble(Counter::count)
                .sum();
    }

    private static void add(MetricsInterval sample, Map<Instant, MetricsInterval> intervals, Duration step) {
        Instant aligned = floor(sample.start(), step);
        intervals.merge(
                aligned,
                new MetricsInterval(aligned, sample.online(), sample.offline(), sample.activity()),
                MetricsHistory::merge);
    }

    private static MetricsInterval merge(MetricsInterval earlier, MetricsInterval later) {
        MetricsInterval worst = earlier.offline() > later.offline() ? earlier : later;
        return new MetricsInterval(
                earlier.start(),
                worst.online(),
                worst.offline(),
                earlier.activity().plus(later.activity()));
    }
}
