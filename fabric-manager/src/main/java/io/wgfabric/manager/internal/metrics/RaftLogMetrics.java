package io.wgfabric.manager.internal.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.wgfabric.core.internal.log.RaftLogMetricsListener;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/** Records Prometheus metrics for Raft log latencies, which are dominated by disk I/O. */
public final class RaftLogMetrics implements RaftLogMetricsListener {
    /** The latency histogram buckets. A leader sends a heartbeat every 60 ms, so 100 ms is slow for one write. */
    private static final Duration[] BUCKETS = LongStream.of(1, 5, 20, 100, 500, 2_000)
            .mapToObj(Duration::ofMillis)
            .toArray(Duration[]::new);

    private final Counter entries;
    private final Timer writes;
    private final Timer snapshots;
    private final Counter snapshotFailures;
    private final Timer commits;

    public RaftLogMetrics(MeterRegistry registry) {
        entries = Counter.builder("fabric.raft.entries.written")
                .description("Number of Raft log entries written to this manager's disk")
                .register(registry);
        writes = timer(registry, "fabric.raft.write", "Latency of Raft log writes, including the sync to disk");
        snapshots = timer(registry, "fabric.raft.snapshot", "Time taken to write a Raft snapshot to disk");
        snapshotFailures = Counter.builder("fabric.raft.snapshot.failures")
                .description("Number of failed Raft snapshot writes; the log grows until one succeeds")
                .register(registry);
        commits = timer(
                registry,
                "fabric.raft.commit.latency",
                "Time until a command is committed by a quorum and applied on this manager");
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
