package io.wgfabric.raft.consensus;

import java.util.ArrayList;
import java.util.List;

/**
 * The in-memory part of the Raft log: all entries after {@code baseIndex}. Of the entry at the base index, only the
 * term is known.
 */
final class InMemoryRaftLog {
    private long baseIndex;
    private long baseTerm;
    private final ArrayList<RaftEntry> entries = new ArrayList<>();

    InMemoryRaftLog(long baseIndex, long baseTerm, List<RaftEntry> initial) {
        this.baseIndex = baseIndex;
        this.baseTerm = baseTerm;
        initial.forEach(this::append);
    }

    long baseIndex() {
        return baseIndex;
    }

    long lastIndex() {
        return baseIndex + entries.size();
    }

    long lastTerm() {
        return entries.isEmpty() ? baseTerm : entries.get(entries.size() - 1).term();
    }

    /** Returns whether the Raft term at this log index is known. True from the base index to the last index. */
    boolean hasTerm(long index) {
        return index >= baseIndex && index <= lastIndex();
    }

    long term(long index) {
        return index == baseIndex ? baseTerm : get(index).term();
    }

    RaftEntry get(long index) {
        return entries.get((int) (index - baseIndex - 1));
    }

    void append(RaftEntry entry) {
        if (entry.index() != lastIndex() + 1) {
            throw new IllegalStateException("cannot append entry " + entry.index() + " after index " + lastIndex());
        }
        if (entry.term() < lastTerm()) {
            throw new IllegalStateException(
                    "cannot append an entry of term " + entry.term() + " after term " + lastTerm());
        }
        entries.add(entry);
    }

    void truncateFrom(long index) {
        entries.subList((int) (index - baseIndex - 1), entries.size()).clear();
    }

    /** Returns the index up to which the log must be compacted to fit in {@code bytes}. */
    long indexRetaining(long bytes) {
        long remaining = bytes;
        long index = lastIndex();
        while (index > baseIndex && remaining >= get(index).sizeBytes()) {
            remaining -= get(index).sizeBytes();
            index--;
        }
        return index;
    }

    /** Discards the log entries up to and including this index. The last discarded entry's term is kept. */
    void compactTo(long index) {
        if (index <= baseIndex) {
            return;
        }
        baseTerm = term(index);
        entries.subList(0, (int) (index - baseIndex)).clear();
        baseIndex = index;
    }

    /** Discards all entries and continues after a snapshot with this index and term. */
    void reset(long index, long term) {
        entries.clear();
        baseIndex = index;
        baseTerm = term;
    }

    /**
     * Returns a batch of log entries starting at an index. The batch respects the count and size limits, except that
     * its first entry may exceed {@code maxBytes}.
     */
    List<RaftEntry> slice(long index, int maxEntries, long maxBytes) {
        List<RaftEntry> result = new ArrayList<>();
        long bytes = 0;
        for (long i = index; i <= lastIndex() && result.size() < maxEntries; i++) {
            RaftEntry entry = get(i);
            bytes += entry.sizeBytes();
            if (bytes > maxBytes && !result.isEmpty()) {
                break;
            }
            result.add(entry);
        }
        return result;
    }

    /** Returns a copy of the entries from {@code from} to {@code to}, inclusive. */
    List<RaftEntry> range(long from, long to) {
        if (from > to) {
            return List.of();
        }
        return List.copyOf(entries.subList((int) (from - baseIndex - 1), (int) (to - baseIndex)));
    }
}
