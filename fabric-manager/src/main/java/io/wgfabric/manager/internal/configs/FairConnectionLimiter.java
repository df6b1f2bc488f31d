package io.wgfabric.manager.internal.configs;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number of open connections. At the limit, the client with the most connections loses its oldest one.
 * Thread-safe.
 */
public final class FairConnectionLimiter<T> {
    private final int limit;
    private final int perOwnerLimit;
    private final boolean alwaysEvict;
    private final Map<String, Set<T>> byOwner = new LinkedHashMap<>();
    private int size;

    /**
     * Creates a connection limiter.
     *
     * @param alwaysEvict whether to evict the oldest connection, or else reject the new one, if every owner has just
     *     one
     */
    public FairConnectionLimiter(int limit, int perOwnerLimit, boolean alwaysEvict) {
        this.limit = limit;
        this.perOwnerLimit = perOwnerLimit;
        this.alwaysEvict = alwaysEvict;
    }

    /** Adds a connection. If that exceeds a limit, evicts and returns a connection, which may be the new one. */
    public synchronized @Nullable T add(String owner, T connection) {
        Set<T> owned = byOwner.computeIfAbsent(owner, key -> new LinkedHashSet<>());
        owned.add(connection);
        size++;
        if (owned.size() > perOwnerLimit) {
            return evictOldest(owner, owned);
        }
        if (size <= limit) {
            return null;
        }
        Map.Entry<String, Set<T>> largest = largestOwner();
        if (alwaysEvict || largest.getValue().size() > 1) {
            return evictOldest(largest.getKey(), largest.getValue());
        }
        remove(owner, connection);
        return connection;
    }

    /** Returns the client with the most connections. Ties go to the client that was added first. */
    private Map.Entry<String, Set<T>> largestOwner() {
        return byOwner.entrySet().stream()
                .max(Comparator.comparingInt(entry -> entry.getValue().size()))
                .orElseThrow();
    }

    private T evictOldest(String owner, Set<T> owned) {
        T oldest = owned.iterator().next();
        remove(owner, oldest);
        return oldest;
    }

    public synchronized boolean hasRoom(String owner) {
        return size < limit
                || alwaysEvict
                || byOwner.containsKey(owner)
                || largestOwner().getValue().size() > 1;
    }

    public synchronized List<T> ownedBy(String owner) {
        return List.copyOf(byOwner.getOrDefault(owner, Set.of()));
    }

    public synchronized void remove(String owner, T connection) {
        Set<T> owned = byOwner.get(owner);
        if (owned != null && owned.remove(connection)) {
            size--;
            if (owned.isEmpty()) {
                byOwner.remove(owner);
            }
        }
    }

    public synchronized int size() {
        return size;
    }
}
