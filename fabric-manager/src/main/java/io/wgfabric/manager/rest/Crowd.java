package io.wgfabric.manager.rest;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A limited number of guests, each with an owner. If there is no room left, the owner with the most guests loses the
 * one that came first, so that nobody keeps others out by coming often. Thread-safe.
 */
public final class Crowd<T> {
    private final int limit;
    private final int limitOfOne;
    private final boolean strangers;
    private final Map<String, Set<T>> byOwner = new LinkedHashMap<>();
    private int size;

    /**
     * @param limit the most guests in total
     * @param limitOfOne the most guests of each owner
     * @param strangers whether the guest that came first goes even if no owner has more than one. Otherwise the new one
     *     is turned away then, since those who are here have the same right
     */
    public Crowd(int limit, int limitOfOne, boolean strangers) {
        this.limit = limit;
        this.limitOfOne = limitOfOne;
        this.strangers = strangers;
    }

    /** @return the guest that had to leave, which may be the new one; it is removed already. Null if there was room */
    public synchronized @Nullable T enter(String owner, T guest) {
        Set<T> own = byOwner.computeIfAbsent(owner, unseen -> new LinkedHashSet<>());
        own.add(guest);
        size++;
        if (own.size() > limitOfOne) {
            return leaveFirst(owner, own);
        }
        if (size <= limit) {
            return null;
        }
        Map.Entry<String, Set<T>> most = most();
        if (strangers || most.getValue().size() > 1) {
            return leaveFirst(most.getKey(), most.getValue());
        }
        leave(owner, guest);
        return guest;
    }

    /** Returns the owner with the most guests; of several, the one that is here for longest. */
    private Map.Entry<String, Set<T>> most() {
        return byOwner.entrySet().stream()
                .max(Comparator.comparingInt(each -> each.getValue().size()))
                .orElseThrow();
    }

    private T leaveFirst(String owner, Set<T> own) {
        T first = own.iterator().next();
        leave(owner, first);
        return first;
    }

    /** Returns whether a guest of this owner would be let in now. */
    synchronized boolean hasRoom(String owner) {
        return size < limit
                || strangers
                || byOwner.containsKey(owner)
                || most().getValue().size() > 1;
    }

    /** Returns the guests of an owner. */
    synchronized List<T> of(String owner) {
        return List.copyOf(byOwner.getOrDefault(owner, Set.of()));
    }

    /** Removes a guest; does nothing if it has left already. */
    public synchronized void leave(String owner, T guest) {
        Set<T> own = byOwner.get(owner);
        if (own != null && own.remove(guest)) {
            size--;
            if (own.isEmpty()) {
                byOwner.remove(owner);
            }
        }
    }

    public synchronized int size() {
        return size;
    }
}
