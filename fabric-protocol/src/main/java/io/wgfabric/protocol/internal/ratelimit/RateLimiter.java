package io.wgfabric.protocol.internal.ratelimit;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * A token bucket rate limiter with one bucket per client (as in RFC 2697). A client is identified by its ID if it is
 * authenticated, and otherwise by its IP address. Thread-safe.
 */
public final class RateLimiter {
    /** The most clients to track. The least recently seen one is evicted and later starts with a full bucket. */
    private static final int MAX_SOURCES = 10_000;

    private static final class Bucket {
        private double tokens;
        private long lastRefillNanos;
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

    /** Creates a limiter that allows each client {@code burst} requests at once and {@code perSecond} on average. */
    public RateLimiter(LongSupplier nanoTime, int burst, double perSecond) {
        this.nanoTime = nanoTime;
        this.burst = burst;
        this.perSecond = perSecond;
    }

    /** Consumes one token, or returns false if the source has exceeded its rate limit. */
    public boolean tryAcquire(String address) {
        return tryAcquire(address, 1);
    }

    /** Consumes several tokens, or none. */
    public synchronized boolean tryAcquire(String address, int tokens) {
        long now = nanoTime.getAsLong();
        Bucket bucket = buckets.computeIfAbsent(ClientIpNormalizer.normalize(address), source -> {
            Bucket created = new Bucket();
            created.lastRefillNanos = now;
            created.tokens = burst;
            return created;
        });
        bucket.tokens = Math.min(burst, bucket.tokens + (now - bucket.lastRefillNanos) * 1e-9 * perSecond);
        bucket.lastRefillNanos = now;
        if (bucket.tokens < tokens) {
            return false;
        }
        bucket.tokens -= tokens;
        return true;
    }

    synchronized int sourceCount() {
        return buckets.size();
    }
}
