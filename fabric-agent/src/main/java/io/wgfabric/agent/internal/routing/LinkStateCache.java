package io.wgfabric.agent.internal.routing;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Caches interface state from {@link Iproute2Client} until {@link LinkMonitor} reports a change. While peers migrate
 * between interfaces, the agent reads this state many times per second, and starting {@code ip} each time would
 * dominate its CPU use. Not thread-safe.
 */
public final class LinkStateCache {
    /** The maximum age of the cached interface state, in case {@link LinkMonitor} misses a change. */
    public static final long MAX_AGE_NANOS = Duration.ofMinutes(5).toNanos();

    /** The number of cache reads at which {@link LinkMonitor} starts. Short CLI commands make fewer reads. */
    private static final int READS_BEFORE_MONITORING = 3;

    private final Iproute2Client iproute;
    private final LinkMonitor monitor;
    private final List<String> names;
    private @Nullable CacheEntry cached;
    private int reads;

    /** Cached interface state. {@code generation} is the {@link LinkMonitor} change count before the read. */
    private record CacheEntry(Map<String, Iproute2Client.LinkSnapshot> snapshots, long generation, long readNanos) {}

    public LinkStateCache(Iproute2Client iproute, LinkMonitor monitor, List<String> names) {
        this.iproute = iproute;
        this.monitor = monitor;
        this.names = List.copyOf(names);
    }

    /** Returns the cached result of {@link Iproute2Client#query}, refreshing it if it may be stale. */
    public Map<String, Iproute2Client.LinkSnapshot> get() {
        return get(MAX_AGE_NANOS);
    }

    /** Like {@link #get()}, but relies on the monitor however old the result is. */
    public Map<String, Iproute2Client.LinkSnapshot> getUnlessChanged() {
        return get(Long.MAX_VALUE);
    }

    private Map<String, Iproute2Client.LinkSnapshot> get(long maxAgeNanos) {
        reads = Math.min(reads + 1, READS_BEFORE_MONITORING);
        long generation = reads < READS_BEFORE_MONITORING ? LinkMonitor.UNAVAILABLE : monitor.generation();
        long now = System.nanoTime();
        CacheEntry entry = cached;
        if (entry == null
                || generation == LinkMonitor.UNAVAILABLE
                || entry.generation() != generation
                || now - entry.readNanos() >= maxAgeNanos) {
            entry = new CacheEntry(iproute.query(names), generation, now);
            cached = entry;
        }
        return entry.snapshots();
    }

    public void seed(Map<String, Iproute2Client.LinkSnapshot> snapshots) {
        cached = new CacheEntry(snapshots, LinkMonitor.UNAVAILABLE, System.nanoTime());
        reads = 1;
    }

    public Map<String, Iproute2Client.LinkSnapshot> getLast() {
        CacheEntry entry = cached;
        return entry == null ? get() : entry.snapshots();
    }

    /**
     * Discards the cached interface state. Call this after changing an interface, because {@code ip monitor} may report
     * the change late.
     */
    public void invalidate() {
        cached = null;
    }

    public void stop() {
        invalidate();
        reads = 0;
        monitor.stop();
    }
}
