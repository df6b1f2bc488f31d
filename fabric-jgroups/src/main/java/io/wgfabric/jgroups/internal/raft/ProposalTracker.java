package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.core.internal.log.RaftLogMetricsListener;
import io.wgfabric.jgroups.internal.raft.PendingRequests.Request;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Sends this member's commands to the leader until they are applied locally, without ever having one applied twice.
 *
 * <p>A command is sent again only when the log proves that the earlier attempt is lost. There are two such proofs. A
 * proposal is valid only in the term in which it is sent, so it is lost once an entry of a later term is applied. And
 * the leader appends a member's proposals only in the order of their sequence numbers, so it is lost once a later
 * proposal of this member is applied. {@link #propose} is thread-safe.
 */
final class ProposalTracker {
    private static final long NO_LEADER = -1;

    private static final class Command {
        final Request request;
        final byte[] bytes;
        final long startNanos = System.nanoTime();
        long sequence;

        Command(Request request, byte[] bytes) {
            this.request = request;
            this.bytes = bytes;
        }
    }

    private final long origin = new SecureRandom().nextLong();
    private final Deque<Command> unsent = new ArrayDeque<>();

    /** The commands in flight, by ascending sequence number. */
    private final Deque<Command> sent = new ArrayDeque<>();

    private final Consumer<Proposal> sender;
    private final RaftTiming timing;
    private final Supplier<RaftLogMetricsListener> metrics;
    private long lastSequence;
    private long appliedTerm;
    private long leaderTerm = NO_LEADER;
    private long oldestSequence;
    private long probeDeadline;

    ProposalTracker(Consumer<Proposal> sender, RaftTiming timing, Supplier<RaftLogMetricsListener> metrics) {
        this.sender = sender;
        this.timing = timing;
        this.metrics = metrics;
    }

    synchronized void propose(Request request, byte[] command) {
        if (!request.isDone()) {
            unsent.add(new Command(request, command));
            sendUnsent();
        }
    }

    /** Sends only after the leader's first entry has been applied, which proves that it knows that it leads. */
    private void sendUnsent() {
        while (leaderTerm == appliedTerm && !unsent.isEmpty()) {
            Command command = unsent.remove();
            if (command.request.setMayTakeEffect(true)) {
                command.sequence = ++lastSequence;
                sent.add(command);
                sender.accept(new Proposal(Proposal.Kind.COMMAND, appliedTerm, origin, lastSequence, command.bytes));
            }
        }
    }

    /**
     * Sends the commands that are waiting or known to be lost.
     *
     * @param newAppliedTerm the term of the last entry that was applied or restored from a snapshot
     */
    synchronized void update(long newAppliedTerm, long currentTerm, boolean hasLeader) {
        if (newAppliedTerm > appliedTerm) {
            appliedTerm = newAppliedTerm;
            requeueBefore(Long.MAX_VALUE);
        }
        leaderTerm = hasLeader ? currentTerm : NO_LEADER;
        unsent.removeIf(command -> command.request.isDone());
        sendUnsent();
        probeIfStalled();
    }

    /** If the last proposal was lost, no later one reveals that. An empty proposal does. */
    private void probeIfStalled() {
        if (sent.isEmpty()) {
            return;
        }
        if (sent.element().sequence != oldestSequence) {
            oldestSequence = sent.element().sequence;
            probeDeadline = timing.scheduleIn(timing.electionTimeout());
        } else if (timing.pollDeadline(probeDeadline)) {
            probeDeadline = timing.scheduleIn(timing.electionTimeout());
            sent.removeIf(command -> command.request.isDone());
            if (leaderTerm == appliedTerm) {
                sender.accept(new Proposal(Proposal.Kind.NOOP, appliedTerm, origin, ++lastSequence, new byte[0]));
            }
        }
    }

    private void requeueBefore(long sequence) {
        while (!sent.isEmpty() && sent.element().sequence < sequence) {
            Command lost = sent.remove();
            lost.request.setMayTakeEffect(false);
            unsent.add(lost);
        }
    }

    void onApplied(Proposal proposal, byte[] result) {
        if (proposal.origin() == origin) {
            onOwnApplied(proposal, result);
        }
    }

    private synchronized void onOwnApplied(Proposal proposal, byte[] result) {
        requeueBefore(proposal.sequence());
        if (sent.isEmpty() || sent.element().sequence != proposal.sequence()) {
            return;
        }
        Command command = sent.remove();
        if (proposal.kind() == Proposal.Kind.COMMAND) {
            metrics.get().commandApplied(System.nanoTime() - command.startNanos);
            command.request.complete(result);
        } else {
            command.request.setMayTakeEffect(false);
            command.request.fail("the Raft leader rejected the command");
        }
    }

    /** A snapshot hides which proposals it contains, so the commands in flight have an unknown outcome. */
    synchronized void onSnapshotInstalled() {
        sent.forEach(command -> command.request.fail("this manager caught up from a snapshot during the command"));
        sent.clear();
    }
}
