package io.wgfabric.core.manager;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Limits how much each source may ask, with a token bucket (as in RFC 2697). A source is where somebody comes from who
 * has shown no credential, and the id of somebody who has. Thread-safe.
 */
public final class SourceLimit {
    /**
     * The greatest number of sources that are remembered; the one that was quiet for longest makes room, and begins
     * anew.
     */
    private static final int MAX_SOURCES = 10_000;

    private static final class Bucket {
        private double tokens;
        private long nanos;
    }

    private final LongSupplier nanoTime;
    private final int burst;
    private final double perSecond;
    private final Map<String, Bucket> buckets = new LinkedHashMap<>(64, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Bucket> eldest) {
            return size() > MAX_SOURCES;
        }
    };

    /**
     * @param nanoTime a clock like {@link System#nanoTime}
     * @param burst how often a source may ask at once
     * @param perSecond how often it may ask after that, in a second
     */
    public SourceLimit(LongSupplier nanoTime, int burst, double perSecond) {
        this.nanoTime = nanoTime;
        this.burst = burst;
        this.perSecond = perSecond;
    }

    /** @return false if this source has asked too much */
    public synchronized boolean take(String address) {
        long now = nanoTime.getAsLong();
        Bucket bucket = buckets.computeIfAbsent(Source.of(address), source -> {
            Bucket made = new Bucket();
            made.nanos = now;
            made.tokens = burst;
            return made;
        });
        bucket.tokens = Math.min(burst, bucket.tokens + (now - bucket.nanos) * 1e-9 * perSecond);
        bucket.nanos = now;
        if (bucket.tokens < 1) {
            return false;
        }
        bucket.tokens--;
        return true;
    }

    synchronized int sources() {
        return buckets.size();
    }
}
