package io.wgfabric.core.internal.log;

import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.core.internal.log.ReplicatedLogException.Outcome;
import java.time.Duration;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A single-member, in-memory log for tests and for applications that need neither replication nor persistence. Commands
 * are applied on the caller's thread.
 */
public final class InMemoryReplicatedLog implements ReplicatedLog {
    private static final String SELF = "self";

    private @Nullable ReplicatedStateMachine replica;
    private long index;
    private boolean closed;

    @Override
    public synchronized void start(ReplicatedStateMachine newReplica) {
        replica = newReplica;
    }

    @Override
    public synchronized CompletionStage<byte[]> append(byte[] command, Duration timeout) {
        if (closed || replica == null) {
            return notApplied("log is closed");
        }
        if (command.length > MAX_COMMAND_BYTES) {
            return notApplied("command must be at most " + MAX_COMMAND_BYTES + " bytes");
        }
        try {
            index++;
            return CompletableFuture.completedFuture(replica.apply(index, command));
        } catch (RuntimeException e) {
            closed = true;
            replica.onHalt(e);
            return CompletableFuture.failedFuture(new ReplicatedLogException(Outcome.UNKNOWN, "replica has halted", e));
        }
    }

    @Override
    public CompletionStage<Void> barrier(Duration timeout) {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public String engine() {
        return "in-memory";
    }

    @Override
    public synchronized RaftMemberStatus status() {
        SortedSet<String> self = new TreeSet<>(Set.of(SELF));
        RaftRole role = closed ? RaftRole.HALTED : RaftRole.LEADER;
        return new RaftMemberStatus(SELF, role, SELF, 1, 1, index, index, self, self);
    }

    @Override
    public void onStatusChange(Runnable listener) {
        // The status of a single-member log never changes while it is open.
    }

    @Override
    public CompletionStage<Void> addVoter(String memberId, Duration timeout) {
        return rejectMembershipChange();
    }

    @Override
    public CompletionStage<Void> removeVoter(String memberId, Duration timeout) {
        return rejectMembershipChange();
    }

    private static CompletionStage<Void> rejectMembershipChange() {
        return notApplied("cannot change the membership of an in-process log");
    }

    private static <T> CompletionStage<T> notApplied(String message) {
        return CompletableFuture.failedFuture(new ReplicatedLogException(Outcome.NOT_APPLIED, message));
    }

    @Override
    public void broadcast(byte[] datagram) {
        // There are no other members.
    }

    @Override
    public void onBroadcast(BiConsumer<String, byte[]> listener) {
        // There are no other members.
    }

    @Override
    public CompletionStage<Void> snapshot() {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public synchronized void close() {
        closed = true;
    }
}
