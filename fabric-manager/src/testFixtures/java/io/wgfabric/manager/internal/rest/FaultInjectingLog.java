package io.wgfabric.manager.internal.rest;

import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.log.ReplicatedLogException;
import io.wgfabric.core.internal.log.ReplicatedStateMachine;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Wraps a real log so that tests can fake its status, a quorum loss or a halt. */
public final class FaultInjectingLog implements ReplicatedLog {
    private final ReplicatedLog delegate;
    private volatile UnaryOperator<RaftMemberStatus> statusOverride = UnaryOperator.identity();
    private volatile @Nullable ReplicatedStateMachine replica;
    private volatile @Nullable ReplicatedLogException failure;
    private final AtomicBoolean losesNextOutcome = new AtomicBoolean();
    private final AtomicInteger rejectionCount = new AtomicInteger();

    public FaultInjectingLog(ReplicatedLog delegate) {
        this.delegate = delegate;
    }

    public void overrideStatus(UnaryOperator<RaftMemberStatus> override) {
        statusOverride = override;
    }

    public void loseLeader() {
        overrideStatus(FaultInjectingLog::withoutLeader);
    }

    /** Simulates a lagging Raft member. From now on, the Raft status shows no leader and never changes. */
    public void fallBehind() {
        RaftMemberStatus last = withoutLeader(delegate.status());
        overrideStatus(actual -> last);
    }

    private static RaftMemberStatus withoutLeader(RaftMemberStatus actual) {
        return new RaftMemberStatus(
                actual.self(),
                RaftRole.FOLLOWER,
                null,
                actual.generation(),
                actual.term(),
                actual.commitIndex(),
                actual.appliedIndex(),
                actual.voters(),
                actual.connected());
    }

    /** Simulates a lasting loss of Raft quorum. Requests fail until {@link #restoreQuorum} is called. */
    public void loseQuorum(String message) {
        loseLeader();
        failure = ReplicatedLogException.majorityUnreachable(message);
    }

    /** Commits the next command, but reports its outcome as unknown, as in a change of the leader. */
    public void loseNextOutcome() {
        losesNextOutcome.set(true);
    }

    public void restoreQuorum() {
        statusOverride = UnaryOperator.identity();
        failure = null;
    }

    public int rejectionCount() {
        return rejectionCount.get();
    }

    private <T> @Nullable CompletionStage<T> injectedFailure() {
        ReplicatedLogException current = failure;
        if (current != null) {
            rejectionCount.incrementAndGet();
        }
        return current == null ? null : CompletableFuture.failedFuture(current);
    }

    /** Simulates a fatal Raft log error by notifying the state machine. */
    public void halt(Throwable cause) {
        ReplicatedStateMachine current = replica;
        if (current == null) {
            throw new IllegalStateException("log has not been started");
        }
        current.onHalt(cause);
    }

    @Override
    public void start(ReplicatedStateMachine newReplica) {
        replica = newReplica;
        delegate.start(newReplica);
    }

    @Override
    public CompletionStage<byte[]> append(byte[] command, Duration timeout) {
        CompletionStage<byte[]> failed = injectedFailure();
        if (failed == null && losesNextOutcome.getAndSet(false)) {
            return delegate.append(command, timeout)
                    .thenCompose(outcome -> CompletableFuture.failedFuture(new ReplicatedLogException(
                            ReplicatedLogException.Outcome.UNKNOWN, "the leader has changed")));
        }
        return failed == null ? delegate.append(command, timeout) : failed;
    }

    @Override
    public CompletionStage<Void> barrier(Duration timeout) {
        CompletionStage<Void> failed = injectedFailure();
        return failed == null ? delegate.barrier(timeout) : failed;
    }

    @Override
    public String engine() {
        return delegate.engine();
    }

    @Override
    public RaftMemberStatus status() {
        return statusOverride.apply(delegate.status());
    }

    @Override
    public void onStatusChange(Runnable listener) {
        delegate.onStatusChange(listener);
    }

    @Override
    public CompletionStage<Void> addVoter(String memberId, Duration timeout) {
        return delegate.addVoter(memberId, timeout);
    }

    @Override
    public CompletionStage<Void> removeVoter(String memberId, Duration timeout) {
        return delegate.removeVoter(memberId, timeout);
    }

    @Override
    public void broadcast(byte[] datagram) {
        delegate.broadcast(datagram);
    }

    @Override
    public void onBroadcast(BiConsumer<String, byte[]> listener) {
        delegate.onBroadcast(listener);
    }

    @Override
    public CompletionStage<Void> snapshot() {
        return delegate.snapshot();
    }

    @Override
    public void close() {
        delegate.close();
    }
}
