package io.wgfabric.simulation.simulator;

import static io.wgfabric.simulation.simulator.InvariantViolationException.check;

import io.wgfabric.raft.consensus.RaftCore;
import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.consensus.VoterConfiguration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Checks the Raft safety properties (dissertation, figure 3.2) as an external observer while the simulation runs. */
final class RaftSafetyChecker {
    private record LogPosition(long index, long term) {}

    private record LoggedEntry(RaftEntry entry, long previousTerm) {}

    private record VoteKey(String member, long term) {}

    private record CommittedEntry(RaftEntry entry, long commitTerm) {}

    private final Map<Long, String> leaders = new HashMap<>();
    private final Map<VoteKey, String> votes = new HashMap<>();
    private final Map<LogPosition, LoggedEntry> logged = new HashMap<>();
    private final List<CommittedEntry> committed = new ArrayList<>();
    private final Map<Long, Long> digests = new HashMap<>();
    private int transfers;
    private boolean hadSingleVoter;
    private long lastConfigIndex;

    RaftSafetyChecker(RaftEntry bootstrapEntry) {
        committed.add(new CommittedEntry(bootstrapEntry, 0));
    }

    long commitIndex() {
        return committed.size();
    }

    int elections() {
        return leaders.size();
    }

    int unplannedElections() {
        return leaders.size() - transfers;
    }

    /** Returns whether the cluster ever had only one voter. In that case, no majority could outvote a wrong clock. */
    boolean hadSingleVoter() {
        return hadSingleVoter;
    }

    void recordTransfer() {
        transfers++;
    }

    RaftEntry committedAt(long index) {
        return committed.get((int) index - 1).entry();
    }

    /** Checks that a member votes for at most one candidate per term, even across crashes. */
    void checkVote(String member, long term, String candidate) {
        String previous = votes.putIfAbsent(new VoteKey(member, term), candidate);
        if (previous != null && !previous.equals(candidate)) {
            throw new InvariantViolationException(
                    member + " voted for both " + previous + " and " + candidate + " in term " + term);
        }
    }

    /** Checks Raft's Election Safety and Leader Completeness properties for a newly elected leader. */
    void checkLeader(String member, RaftCore core) {
        String previous = leaders.putIfAbsent(core.term(), member);
        check(
                previous == null || previous.equals(member),
                "two leaders in term " + core.term() + ": " + previous + ", " + member);
        for (long index = core.baseIndex() + 1; index <= commitIndex(); index++) {
            CommittedEntry expected = committed.get((int) index - 1);
            boolean present = index <= core.lastIndex()
                    && core.termAt(index) == expected.entry().term();
            if (!present && expected.commitTerm() < core.term()) {
                throw new InvariantViolationException(
                        "leader " + member + " of term " + core.term() + " is missing committed entry " + index);
            }
        }
    }

    /** Checks Log Matching: entries with the same index and term have the same content and predecessor. */
    void checkLogMatching(RaftEntry entry, long previousTerm) {
        hadSingleVoter |= entry.kind() == RaftEntry.Kind.CONFIGURATION
                && VoterConfiguration.decode(entry.data()).voters().size() < 2;
        LoggedEntry expected =
                logged.putIfAbsent(new LogPosition(entry.index(), entry.term()), new LoggedEntry(entry, previousTerm));
        if (expected != null) {
            if (!sameEntry(expected.entry(), entry)) {
                throw new InvariantViolationException(
                        "two different entries have index " + entry.index() + " and term " + entry.term());
            }
            if (expected.previousTerm() != previousTerm) {
                throw new InvariantViolationException(
                        "logs differ before entry " + entry.index() + " of term " + entry.term());
            }
        }
    }

    /**
     * Checks that a leader does not start a membership change too early. It must first commit the previous change and
     * an entry of its own term (Raft dissertation, section 4.1 and its 2015 correction).
     */
    void checkMembershipChange(String leader, RaftEntry change, long previousConfigIndex, boolean established) {
        if (!established) {
            throw new InvariantViolationException(
                    leader + " started a membership change before committing an entry in term " + change.term());
        }
        if (previousConfigIndex > commitIndex()) {
            throw new InvariantViolationException(leader + " started a membership change at index " + change.index()
                    + " while the change at index " + previousConfigIndex + " is uncommitted");
        }
    }

    /** Checks that a majority of the current voters have a committed entry on disk. */
    void checkCommit(String leader, RaftEntry entry, long term, VoterConfiguration configuration, Set<String> holders) {
        long count = configuration.voters().stream().filter(holders::contains).count();
        if (2 * count <= configuration.voters().size()) {
            throw new InvariantViolationException(leader + " committed entry " + entry.index() + " of term "
                    + entry.term() + " without a quorum: stored only on " + holders + " of " + configuration);
        }
        committed.add(new CommittedEntry(entry, term));
        lastConfigIndex = entry.kind() == RaftEntry.Kind.CONFIGURATION ? entry.index() : lastConfigIndex;
    }

    long lastConfigIndex() {
        return lastConfigIndex;
    }

    void checkCommitIndex(String member, RaftCore core, long from) {
        check(
                core.commitIndex() <= commitIndex(),
                member + " has commit index " + core.commitIndex() + ", which no leader has committed");
        for (long index = Math.max(from, core.baseIndex() + 1); index <= core.commitIndex(); index++) {
            if (core.termAt(index) != committedAt(index).term()) {
                throw new InvariantViolationException(member + " committed entry " + index + " with term "
                        + core.termAt(index) + ", but the committed entry has term "
                        + committedAt(index).term());
            }
        }
    }

    /** Checks that an applied entry was committed and produces the same state on every member. */
    void checkApplied(String member, long index, byte[] command, long digest) {
        check(index <= commitIndex(), member + " applied uncommitted entry " + index);
        if (!Arrays.equals(command, committedAt(index).data())) {
            throw new InvariantViolationException(
                    member + " applied a command at index " + index + " that differs from the committed one");
        }
        Long previous = digests.putIfAbsent(index, digest);
        check(previous == null || previous == digest, member + " has a divergent state at index " + index);
    }

    void checkRestored(String member, long index, long digest) {
        Long previous = digests.get(index);
        check(
                index == 0 || (previous != null && previous == digest),
                member + " restored a snapshot with a divergent state at index " + index);
    }

    private static boolean sameEntry(RaftEntry a, RaftEntry b) {
        return a.kind() == b.kind()
                && a.origin() == b.origin()
                && a.requestId() == b.requestId()
                && (a.data() == b.data() || Arrays.equals(a.data(), b.data()));
    }
}
