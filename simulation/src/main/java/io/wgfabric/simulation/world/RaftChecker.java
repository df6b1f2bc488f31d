package io.wgfabric.simulation.world;

import io.wgfabric.jgroups.raft.RaftCore;
import io.wgfabric.jgroups.raft.RaftEntry;
import io.wgfabric.jgroups.raft.VoterConfiguration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Checks the safety properties of Raft (dissertation figure 3.2), each from outside and while the world goes on. */
final class RaftChecker {
    private record Position(long index, long term) {}

    private record Content(RaftEntry entry, long previousTerm) {}

    private record Ballot(String member, long term) {}

    /** An entry and the term of the leader that first knew it to be committed. */
    private record Committed(RaftEntry entry, long by) {}

    private final Map<Long, String> leaders = new HashMap<>();
    private final Map<Ballot, String> votes = new HashMap<>();
    private final Map<Position, Content> logged = new HashMap<>();
    private final List<Committed> committed = new ArrayList<>();
    private final Map<Long, Long> digests = new HashMap<>();
    private int handovers;
    private boolean hadOneVoter;
    private long lastChange;

    /** The founders of a cluster begin with one entry that needs no leader. */
    RaftChecker(RaftEntry founding) {
        committed.add(new Committed(founding, 0));
    }

    /** Returns the highest index that any leader has committed. */
    long highest() {
        return committed.size();
    }

    int elections() {
        return leaders.size();
    }

    /** Returns the number of terms that began without a leader's own wish: it did not ask another to take over. */
    int unwishedElections() {
        return leaders.size() - handovers;
    }

    /** Returns whether there was ever a single voter, and so a single clock: two removals at once may come to that. */
    boolean hadOneVoter() {
        return hadOneVoter;
    }

    void handsOver() {
        handovers++;
    }

    RaftEntry committedAt(long index) {
        return committed.get((int) index - 1).entry();
    }

    /** Checks that a member votes once in a term, whatever happened to it in between. */
    void voted(String member, long term, String candidate) {
        String other = votes.putIfAbsent(new Ballot(member, term), candidate);
        if (other != null && !other.equals(candidate)) {
            throw new Violation(member + " voted for " + other + " and for " + candidate + " in term " + term);
        }
    }

    /** Checks election safety, and leader completeness: a leader has all that was committed in earlier terms. */
    void leads(String member, RaftCore core) {
        String other = leaders.putIfAbsent(core.term(), member);
        if (other != null) {
            Violation.unless(other.equals(member), "two leaders in term " + core.term() + ": " + other + ", " + member);
        }
        for (long index = core.baseIndex() + 1; index <= highest(); index++) {
            Committed known = committed.get((int) index - 1);
            boolean has = index <= core.lastIndex()
                    && core.termAt(index) == known.entry().term();
            if (!has && known.by() < core.term()) {
                throw new Violation(
                        "leader " + member + " of term " + core.term() + " lacks the committed entry " + index);
            }
        }
    }

    /** Checks log matching: the same index and term mean the same entry and the same predecessor. */
    void logged(RaftEntry entry, long previousTerm) {
        hadOneVoter |= entry.kind() == RaftEntry.Kind.CONFIGURATION
                && VoterConfiguration.decode(entry.data()).voters().size() < 2;
        Content known = logged.putIfAbsent(new Position(entry.index(), entry.term()), new Content(entry, previousTerm));
        if (known != null) {
            if (!same(known.entry(), entry)) {
                throw new Violation("two entries at " + entry.index() + " in term " + entry.term());
            }
            if (known.previousTerm() != previousTerm) {
                throw new Violation("two logs before entry " + entry.index() + " of term " + entry.term());
            }
        }
    }

    /**
     * Checks that a change of the voters waits until the last one is committed, and until the leader has committed an
     * entry of its own term (section 4.1 and its correction of 2015).
     */
    void changes(String leader, RaftEntry change, long lastChange, boolean established) {
        if (!established) {
            throw new Violation(leader + " began a change of the voters before it committed in term " + change.term());
        }
        if (lastChange > highest()) {
            throw new Violation(leader + " began a change of the voters at " + change.index() + " while the one at "
                    + lastChange + " is not committed");
        }
    }

    /** Checks that a majority of the configuration in force has on disk what a leader commits. */
    void commits(String leader, RaftEntry entry, long term, VoterConfiguration inForce, Set<String> holders) {
        int count = 0;
        for (String voter : inForce.voters()) {
            count += holders.contains(voter) ? 1 : 0;
        }
        if (2 * count <= inForce.voters().size()) {
            throw new Violation(leader + " committed entry " + entry.index() + " of term " + entry.term()
                    + " that only " + holders + " of " + inForce + " hold");
        }
        committed.add(new Committed(entry, term));
        lastChange = entry.kind() == RaftEntry.Kind.CONFIGURATION ? entry.index() : lastChange;
    }

    /** Returns the index of the last change of the voters that was committed; 0 for none. */
    long lastChange() {
        return lastChange;
    }

    /** Checks state-machine safety, at the commit already: one entry for each index, and a leader commits it first. */
    void knowsCommitted(String member, RaftCore core, long from) {
        Violation.unless(
                core.commitIndex() <= highest(),
                member + " has commit index " + core.commitIndex() + ", but nobody committed it");
        for (long index = Math.max(from, core.baseIndex() + 1); index <= core.commitIndex(); index++) {
            if (core.termAt(index) != committedAt(index).term()) {
                throw new Violation(member + " has entry " + index + " of term " + core.termAt(index)
                        + " as committed, but the one of term "
                        + committedAt(index).term() + " is");
            }
        }
    }

    /** Checks that what is applied was committed, and makes the same of the state everywhere. */
    void applied(String member, long index, byte[] command, long digest) {
        Violation.unless(index <= highest(), member + " applied entry " + index + ", which nobody committed");
        if (!Arrays.equals(command, committedAt(index).data())) {
            throw new Violation(member + " applied another command at " + index + " than was committed");
        }
        Long other = digests.putIfAbsent(index, digest);
        Violation.unless(other == null || other == digest, member + " has another state at " + index);
    }

    void restored(String member, long index, long digest) {
        Long other = digests.get(index);
        Violation.unless(
                index == 0 || (other != null && other == digest),
                member + " got a snapshot at " + index + " with a state that nobody had");
    }

    private static boolean same(RaftEntry one, RaftEntry two) {
        return one.kind() == two.kind()
                && one.origin() == two.origin()
                && one.requestId() == two.requestId()
                && (one.data() == two.data() || Arrays.equals(one.data(), two.data()));
    }
}
