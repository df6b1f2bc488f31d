package io.wgfabric.protocol.internal.ratelimit;

import java.util.HashMap;
import java.util.Map;

/** Tracks resource usage against a total limit and a limit per source address. Thread-safe. */
public final class PerIpQuota {
    private final int totalLimit;
    private final int perSourceLimit;
    private final Map<String, Integer> counts = new HashMap<>();
    private int total;

    public PerIpQuota(int totalLimit, int perSourceLimit) {
        this.totalLimit = totalLimit;
        this.perSourceLimit = perSourceLimit;
    }

    /** Charges an amount to the quota of a source IP address. Returns false instead if that would exceed a limit. */
    public synchronized boolean tryAcquire(String address, int amount) {
        String source = ClientIpNormalizer.normalize(address);
        int sourceUsage = counts.getOrDefault(source, 0);
        if (amount > totalLimit - total || amount > perSourceLimit - sourceUsage) {
            return false;
        }
        total += amount;
        counts.put(source, sourceUsage + amount);
        return true;
    }

    public synchronized void release(String address, int amount) {
        total -= amount;
        counts.computeIfPresent(
                ClientIpNormalizer.normalize(address), (source, count) -> count == amount ? null : count - amount);
    }

    synchronized int totalUsage() {
        return total;
    }
}
