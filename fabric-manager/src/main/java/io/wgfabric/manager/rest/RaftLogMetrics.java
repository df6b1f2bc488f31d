package io.wgfabric.manager.rest;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.wgfabric.core.log.LogMetricsListener;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Records Prometheus metrics for Raft log latencies, which are dominated by disk I/O. */
final class RaftLogMetrics implements LogMetricsListener {
    /** Histogram buckets. A leader sends a heartbeat every 60 ms, so 100 ms is slow for one write. */
    private static final Duration[] BUCKETS = {
        Duration.ofMillis(1),
        Duration.ofMillis(5),
        Duration.ofMillis(20),
        Duration.ofMillis(100),
        Duration.ofMillis(500),
        Duration.ofSeconds(2)
    };

    private final Counter entries;
    private final Timer writes;
    private final Timer snapshots;
    private final Counter snapshotFailures;
    private final Timer commits;

    RaftLogMetrics(MeterRegistry registry) {
        entries = Counter.builder("fabric.raft.entries.written")
                .description("Entries of the log that were written to this manager's disk")
                .register(registry);
        writes = timer(
                registry, "fabric.raft.write", "How long a write of entries takes, until it is synced to the disk");
        snapshots = timer(registry, "fabric.raft.snapshot", "How long a snapshot takes to be on the disk");
        snapshotFailures = Counter.builder("fabric.raft.snapshot.failures")
                .description("Snapshots that could not be written; the log grows until one can")
                .register(registry);
        commits = timer(
                registry,
                "fabric.raft.decision",
                "How long a command takes until a majority has it on disk and it is applied here");
    }

    private static Timer timer(MeterRegistry registry, String name, String description) {
        return Timer.builder(name)
                .description(description)
                .serviceLevelObjectives(BUCKETS)
                .register(registry);
    }

    @Override
    public void entriesWritten(int count, long nanos) {
        entries.increment(count);
        writes.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void snapshotWritten(long nanos) {
        snapshots.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void snapshotFailed() {
        snapshotFailures.increment();
    }

    @Override
    public void commandApplied(long nanos) {
        commits.record(nanos, TimeUnit.NANOSECONDS);
    }
}
