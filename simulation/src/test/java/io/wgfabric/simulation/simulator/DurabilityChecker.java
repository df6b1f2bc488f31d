package io.wgfabric.simulation.simulator;

import io.wgfabric.raft.consensus.PersistentRaftState;
import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.consensus.RaftStepOutput;
import io.wgfabric.raft.consensus.SnapshotMeta;
import io.wgfabric.raft.consensus.VoterConfiguration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the Raft state that a member has acknowledged as durable, and checks that it survives a restart. Entries
 * covered by a snapshot count as present.
 */
final class DurabilityChecker {
    private long term;
    private @Nullable String vote;
    private boolean probation = true;
    private long snapshotIndex;
    /** The Raft term of each log entry, by index. Zero for an entry that exists only in a snapshot. */
    private long[] terms = new long[64];

    private long lastIndex;
    private final TreeMap<Long, VoterConfiguration> configurations = new TreeMap<>();

    DurabilityChecker() {
        configurations.put(0L, VoterConfiguration.NONE);
    }

    private DurabilityChecker(DurabilityChecker other) {
        term = other.term;
        vote = other.vote;
        probation = other.probation;
        snapshotIndex = other.snapshotIndex;
        terms = other.terms.clone();
        lastIndex = other.lastIndex;
        configurations.putAll(other.configurations);
    }

    long lastIndex() {
        return lastIndex;
    }

    VoterConfiguration configuration() {
        return configurations.lastEntry().getValue();
    }

    long configurationIndex() {
        return configurations.lastKey();
    }

    boolean contains(long index, long entryTerm) {
        return index <= snapshotIndex || (index <= lastIndex && terms[(int) index] == entryTerm);
    }

    void recordHardState(RaftStepOutput.@Nullable HardState state) {
        if (state != null) {
            term = state.term();
            vote = state.vote();
            probation = state.probation();
        }
    }

    /** Returns whether the member started with an empty disk and has not yet caught up. */
    boolean isOnProbation() {
        return probation;
    }

    void install(RaftStepOutput.@Nullable SnapshotInstall install) {
        if (install != null) {
            install(install.meta());
        }
    }

    private void install(SnapshotMeta meta) {
        boolean matchesLog = meta.index() <= lastIndex && terms[(int) meta.index()] == meta.term();
        if (!matchesLog) {
            ensureCapacity(meta.index());
            Arrays.fill(terms, 0);
            terms[(int) meta.index()] = meta.term();
            lastIndex = meta.index();
            configurations.clear();
        }
        configurations.headMap(meta.index(), true).clear();
        configurations.put(meta.index(), meta.configuration());
        snapshotIndex = meta.index();
        if (meta.term() > term) { // after a crash before this write, recovery takes the term from the log
            term = meta.term();
            vote = null;
        }
    }

    void append(List<RaftEntry> entries) {
        for (RaftEntry entry : entries) {
            int index = (int) entry.index();
            ensureCapacity(index);
            configurations.tailMap(entry.index(), true).clear();
            terms[index] = entry.term();
            lastIndex = index;
            if (entry.kind() == RaftEntry.Kind.CONFIGURATION) {
                configurations.put(entry.index(), VoterConfiguration.decode(entry.data()));
            }
        }
    }

    private void truncateFrom(long from) {
        lastIndex = Math.min(lastIndex, from - 1);
        configurations.tailMap(from, true).clear();
    }

    private void ensureCapacity(long index) {
        if (index >= terms.length) {
            terms = Arrays.copyOf(terms, (int) (2 * index));
        }
    }

    /**
     * Checks that a restarted member recovered all acknowledged Raft writes from disk. Any prefix of the writes that
     * the crash interrupted ({@code inFlight}) may also be present.
     *
     * @return a checker that starts from the recovered state
     */
    DurabilityChecker verifyRestored(String member, PersistentRaftState restored, @Nullable RaftStepOutput inFlight) {
        DurabilityChecker expected = new DurabilityChecker(this);
        boolean matches = expected.matches(restored);
        if (inFlight != null && !matches) {
            expected.install(inFlight.install());
            matches = expected.matches(restored);
            if (!matches) {
                expected.recordHardState(inFlight.hardState());
                matches = expected.matches(restored);
            }
            if (!matches && !inFlight.entries().isEmpty()) {
                expected.truncateFrom(inFlight.entries().get(0).index()); // truncation precedes the append
                matches = expected.matches(restored);
            }
            if (!matches) {
                expected.append(inFlight.entries());
                matches = expected.matches(restored);
            }
        }
        InvariantViolationException.check(
                matches,
                member + " recovered term " + restored.term() + ", vote " + restored.vote() + ", last index "
                        + (restored.baseIndex() + restored.entries().size()) + ", but had acknowledged term " + term
                        + ", vote " + vote + ", last index " + lastIndex);
        expected.snapshotIndex = restored.snapshot().index();
        expected.probation = restored.probation();
        return expected;
    }

    private boolean matches(PersistentRaftState restored) {
        // A snapshot is installed before its term is written, so the snapshot's term applies in between.
        boolean termLagsLog = term < terms[(int) lastIndex];
        if (restored.term() != (termLagsLog ? terms[(int) lastIndex] : term)
                || !Objects.equals(restored.vote(), termLagsLog ? null : vote)
                || restored.baseIndex() + restored.entries().size() != lastIndex
                || restored.snapshot().index() < snapshotIndex) {
            return false;
        }
        for (RaftEntry entry : restored.entries()) {
            long expectedTerm = terms[(int) entry.index()];
            if (expectedTerm != entry.term() && (expectedTerm != 0 || entry.index() > snapshotIndex)) {
                return false;
            }
        }
        return true;
    }
}
