package io.wgfabric.manager.rest;

import io.wgfabric.core.log.LogException;
import io.wgfabric.core.log.LogStatus;
import io.wgfabric.core.log.Replica;
import io.wgfabric.core.log.ReplicatedLog;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A real log whose status and end a test can fake. */
public final class StagedLog implements ReplicatedLog {
    private final ReplicatedLog log;
    private volatile UnaryOperator<LogStatus> staging = UnaryOperator.identity();
    private volatile @Nullable Replica replica;
    private volatile @Nullable LogException refusal;
    private final AtomicInteger refusals = new AtomicInteger();

    public StagedLog(ReplicatedLog log) {
        this.log = log;
    }

    /** Changes the log's status by this function from now on. */
    void stage(UnaryOperator<LogStatus> newStaging) {
        staging = newStaging;
    }

    /** Makes the log know no leader from now on. */
    public void loseLeader() {
        stage(StagedLog::withoutLeader);
    }

    /** Makes the log know no leader from now on, and hear of no change of the voters. */
    public void fallBehind() {
        LogStatus last = withoutLeader(log.status());
        stage(real -> last);
    }

    private static LogStatus withoutLeader(LogStatus real) {
        return new LogStatus(
                real.self(),
                LogStatus.Role.FOLLOWER,
                null,
                real.term(),
                real.commitIndex(),
                real.appliedIndex(),
                real.voters(),
                real.connected());
    }

    /** Makes the log answer from now on as if it had found no leader for a long time. */
    public void loseMajority(String message) {
        loseLeader();
        refusal = LogException.noQuorum(message);
    }

    /** Ends the loss of the leader or majority. */
    public void regainMajority() {
        staging = UnaryOperator.identity();
        refusal = null;
    }

    /** Returns how often the log has answered that there is no majority. */
    public int askedInVain() {
        return refusals.get();
    }

    private <T> @Nullable CompletionStage<T> refused() {
        LogException current = refusal;
        if (current != null) {
            refusals.incrementAndGet();
        }
        return current == null ? null : CompletableFuture.failedFuture(current);
    }

    /** Tells the replica that the log cannot go on. */
    public void halt(Throwable cause) {
        Replica told = replica;
        if (told == null) {
            throw new IllegalStateException("this log was not started");
        }
        told.onHalt(cause);
    }

    @Override
    public void start(Replica newReplica) {
        replica = newReplica;
        log.start(newReplica);
    }

    @Override
    public CompletionStage<byte[]> append(byte[] command, Duration timeout) {
        CompletionStage<byte[]> refused = refused();
        return refused == null ? log.append(command, timeout) : refused;
    }

    @Override
    public CompletionStage<Void> barrier(Duration timeout) {
        CompletionStage<Void> refused = refused();
        return refused == null ? log.barrier(timeout) : refused;
    }

    @Override
    public LogStatus status() {
        return staging.apply(log.status());
    }

    @Override
    public void onStatusChange(Runnable listener) {
        log.onStatusChange(listener);
    }

    @Override
    public CompletionStage<Void> addVoter(String memberId, Duration timeout) {
        return log.addVoter(memberId, timeout);
    }

    @Override
    public CompletionStage<Void> removeVoter(String memberId, Duration timeout) {
        return log.removeVoter(memberId, timeout);
    }

    @Override
    public void broadcast(byte[] datagram) {
        log.broadcast(datagram);
    }

    @Override
    public void onBroadcast(BiConsumer<String, byte[]> listener) {
        log.onBroadcast(listener);
    }

    @Override
    public CompletionStage<Void> snapshot() {
        return log.snapshot();
    }

    @Override
    public void close() {
        log.close();
    }
}
