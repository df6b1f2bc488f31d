package io.wgfabric.jgroups.internal;

import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.jgroups.internal.membership.Generation;
import io.wgfabric.jgroups.internal.storage.DurableLog;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.protocols.raft.AppendEntriesRequest;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.RaftHeader;
import org.jgroups.protocols.raft.election.VoteResponse;

/**
 * Checks the safety properties of Raft (Raft paper, figure 3) and the guarantees of {@link ReplicatedLog} while a
 * cluster runs. It sees every message as it leaves, on the sender's Raft thread, and every applied command. Thread-safe.
 */
final class RaftInvariantChecker {
    private record Position(long index, long term) {}

    private record Vote(Address voter, long term) {}

    /** A committed entry, and a term in or before which it was committed. */
    private record Commit(long entryTerm, long committedBy) {}

    private final List<String> violations = new ArrayList<>();
    private final Map<Long, Address> leaders = new HashMap<>();
    private final Map<Vote, Address> votes = new HashMap<>();
    private final Map<Address, Long> terms = new HashMap<>();
    private final Map<Position, Long> entryHashes = new HashMap<>();
    private final Map<Long, Commit> commits = new HashMap<>();
    private final Map<Address, Long> checkedUpTo = new HashMap<>();
    private final List<Long> history = new ArrayList<>();
    private final Map<Long, Integer> appliedAt = new HashMap<>();
    private final Set<Long> notApplied = new HashSet<>();
    private long highestCommit;
    private int highestAcknowledged;
    private int elections;
    private long generations;
    private long acknowledged;
    private long reads;

    private void check(boolean condition, Supplier<String> violation) {
        if (!condition && violations.size() < 20) {
            violations.add(violation.get());
        }
    }

    /** Checks a message that a member's Raft thread is sending, and the log of that member. */
    synchronized void onSend(RAFT raft, Message message) {
        RaftHeader raftHeader = message.getHeader(InterceptedCluster.RAFT_PROTOCOL_ID);
        RaftHeader header =
                raftHeader != null ? raftHeader : message.getHeader(InterceptedCluster.ELECTION_PROTOCOL_ID);
        if (header == null) {
            return;
        }
        Address sender = raft.getAddress();
        var log = (DurableLog) raft.log();
        long term = raft.currentTerm();
        check(log.currentTerm() == term, () -> sender + " sent a message before storing term " + term);
        check(terms.merge(sender, term, Math::max) == term, () -> "the term of " + sender + " went back to " + term);
        if (header instanceof VoteResponse) {
            Address first = votes.computeIfAbsent(new Vote(sender, header.currTerm()), vote -> message.getDest());
            check(first.equals(message.getDest()), () -> sender + " voted twice in term " + header.currTerm());
        }
        if (header instanceof AppendEntriesRequest) {
            onLeading(sender, header.currTerm(), log);
        }
        checkLog(sender, raft, log);
    }

    /** Election safety and leader completeness. */
    private void onLeading(Address leader, long term, DurableLog log) {
        Address previous = leaders.putIfAbsent(term, leader);
        check(previous == null || previous.equals(leader), () -> previous + " and " + leader + " led term " + term);
        if (previous == null) {
            elections += Generation.positionOf(term) > 1 ? 1 : 0;
            generations = Math.max(generations, Generation.numberOf(term));
            for (long index = log.firstAppended() + 1; index <= highestCommit; index++) {
                Commit commit = commits.get(index);
                long position = index;
                check(
                        commit == null || commit.committedBy() >= term || log.termAt(index) == commit.entryTerm(),
                        () -> "the leader of term " + term + " lacks the committed entry " + position);
            }
        }
    }

    /** Log matching: an index and term determine the entry and its predecessor. No committed entry ever changes. */
    private void checkLog(Address member, RAFT raft, DurableLog log) {
        long from = checkedUpTo.getOrDefault(member, 0L);
        for (long index = Math.max(Math.min(from, raft.commitIndex()), log.firstAppended()) + 1;
                index <= log.lastAppended();
                index++) {
            LogEntry entry = log.entryAt(index);
            var position = new Position(index, entry.term());
            long hash = 31 * log.termAt(index - 1) + Arrays.hashCode(entry.command());
            check(entryHashes.computeIfAbsent(position, key -> hash) == hash, () -> "the logs differ at " + position);
            if (index <= raft.commitIndex()) {
                Commit commit = commits.computeIfAbsent(index, key -> new Commit(entry.term(), raft.currentTerm()));
                check(commit.entryTerm() == entry.term(), () -> member + " committed another entry at " + position);
                highestCommit = Math.max(highestCommit, index);
            }
        }
        checkedUpTo.put(member, raft.commitIndex());
    }

    /** State machine safety and exactly-once application. {@code count} includes this command. */
    synchronized void onApplied(int count, long command) {
        if (count == history.size() + 1) {
            history.add(command);
            check(appliedAt.putIfAbsent(command, count) == null, () -> "command " + command + " was applied twice");
            check(!notApplied.contains(command), () -> "command " + command + " was applied after it had failed");
        }
        check(
                count <= history.size() && history.get(count - 1) == command,
                () -> "the replicas applied different commands at position " + count);
    }

    synchronized void onAcknowledged(long command, int count) {
        check(Objects.equals(appliedAt.get(command), count), () -> "command " + command + " has the wrong result");
        highestAcknowledged = Math.max(highestAcknowledged, count);
        acknowledged++;
    }

    synchronized void onNotApplied(long command) {
        check(!appliedAt.containsKey(command), () -> "command " + command + " failed although it was applied");
        notApplied.add(command);
    }

    /** Returns the number of commands that a linearizable read must see if it starts now. */
    synchronized int highestAcknowledged() {
        return highestAcknowledged;
    }

    synchronized void onRead(int required, int seen) {
        check(seen >= required, () -> "a read saw " + seen + " commands after " + required + " were acknowledged");
        highestAcknowledged = Math.max(highestAcknowledged, seen); // no later read may see less
        reads++;
    }

    synchronized void onHalt(String member, Throwable cause) {
        check(false, () -> member + " halted: " + cause + " at " + Arrays.toString(cause.getStackTrace()));
    }

    synchronized List<String> violations() {
        return List.copyOf(violations);
    }

    /** Returns the number of terms whose leader was elected, as opposed to named by a stop entry. */
    synchronized int elections() {
        return elections;
    }

    synchronized long generations() {
        return generations;
    }

    synchronized long acknowledged() {
        return acknowledged;
    }

    @Override
    public synchronized String toString() {
        return elections + " elections, " + generations + " generations, " + acknowledged + " writes, " + reads
                + " reads";
    }
}
