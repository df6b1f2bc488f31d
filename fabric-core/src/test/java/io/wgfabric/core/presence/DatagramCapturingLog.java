package io.wgfabric.core.presence;

import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.log.Replica;
import io.wgfabric.core.log.ReplicatedLog;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** A replicated log wrapper that passes broadcast datagrams to a test instead of sending them. */
record DatagramCapturingLog(ReplicatedLog log, Consumer<byte[]> datagrams) implements ReplicatedLog {
    @Override
    public void start(Replica replica) {
        log.start(replica);
    }

    @Override
    public CompletionStage<byte[]> append(byte[] command, Duration timeout) {
        return log.append(command, timeout);
    }

    @Override
    public CompletionStage<Void> barrier(Duration timeout) {
        return log.barrier(timeout);
    }

    @Override
    public RaftMemberStatus status() {
        return log.status();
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
        datagrams.accept(datagram);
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
