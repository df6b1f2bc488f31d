package io.wgfabric.jgroups.internal;

import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.log.ReplicatedStateMachine;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jgroups.Address;
import org.jgroups.JChannel;
import org.jgroups.View;
import org.jgroups.protocols.raft.ELECTION2;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.REDIRECT;
import org.jgroups.raft.StateMachine;
import org.jgroups.raft.util.Utils;
import org.jgroups.stack.Protocol;
import org.jgroups.util.Runner;
import org.jgroups.util.Util;

/** Unmodified jgroups-raft behind the log interface, used as its manual describes. */
final class StockRaftLog implements ReplicatedLog {
    private final RAFT raft = new RAFT();
    private final REDIRECT redirect = new REDIRECT();
    private final JChannel channel;
    private final String cluster;

    StockRaftLog(
            Path directory, String id, List<String> members, long resendMillis, List<Protocol> below, String cluster)
            throws Exception {
        this.cluster = cluster;
        raft.raftId(id).members(members).logDir(directory.toString()).logUseFsync(true);
        raft.resendInterval(resendMillis).maxLogSize(Long.MAX_VALUE);
        List<Protocol> protocols = new ArrayList<>(below);
        protocols.addAll(List.of(new ELECTION2(), raft, redirect));
        channel = new JChannel(protocols).name(id);
        // By default, closing waits only 100 ms for the Raft thread, which may still be writing to the directory.
        var runner = (Runner) Util.getField(Util.getField(RAFT.class, "runner"), raft);
        runner.setJoinTimeout(Duration.ofSeconds(10).toMillis());
    }

    JChannel channel() {
        return channel;
    }

    RAFT raft() {
        return raft;
    }

    @Override
    public void start(ReplicatedStateMachine replica) {
        raft.stateMachine(new StateMachine() {
            private long count;

            @Override
            public byte[] apply(byte[] data, int offset, int length, boolean serializeResponse) {
                boolean isRead = length == 0;
                return isRead ? data : replica.apply(++count, Arrays.copyOfRange(data, offset, offset + length));
            }

            @Override
            public void readContentFrom(DataInput in) throws IOException {
                byte[] state = new byte[in.readInt()];
                in.readFully(state);
                replica.restore(state);
            }

            @Override
            public void writeContentTo(DataOutput out) throws IOException {
                byte[] state = replica.snapshot().get();
                out.writeInt(state.length);
                out.write(state);
            }
        });
        try {
            channel.connect(cluster);
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private static CompletableFuture<byte[]> call(Callable<CompletableFuture<byte[]>> request, Duration timeout) {
        try {
            return request.call().orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (Exception e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public CompletionStage<byte[]> append(byte[] command, Duration timeout) {
        return call(() -> redirect.setAsync(command, 0, command.length, null), timeout);
    }

    @Override
    public CompletionStage<Void> barrier(Duration timeout) {
        return call(() -> redirect.getAsync(new byte[0], 0, 0, null), timeout).thenAccept(result -> {});
    }

    @Override
    public CompletionStage<Void> addVoter(String memberId, Duration timeout) {
        return call(() -> redirect.addServer(memberId), timeout).thenAccept(result -> {});
    }

    @Override
    public CompletionStage<Void> removeVoter(String memberId, Duration timeout) {
        return call(() -> redirect.removeServer(memberId), timeout).thenAccept(result -> {});
    }

    @Override
    public String engine() {
        return "stock jgroups-raft";
    }

    @Override
    public RaftMemberStatus status() {
        Address leader = raft.leader();
        View view = channel.getView();
        return new RaftMemberStatus(
                raft.raftId(),
                raft.isLeader() ? RaftRole.LEADER : RaftRole.FOLLOWER,
                leader == null ? null : Utils.extractRaftId(leader),
                1,
                raft.currentTerm(),
                raft.commitIndex(),
                raft.commitIndex(),
                new TreeSet<>(raft.members()),
                view == null
                        ? Set.of()
                        : view.getMembers().stream().map(Utils::extractRaftId).collect(Collectors.toSet()));
    }

    @Override
    public CompletionStage<Void> snapshot() {
        return raft.snapshotAsync();
    }

    @Override
    public void onStatusChange(Runnable listener) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void broadcast(byte[] datagram) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void onBroadcast(BiConsumer<String, byte[]> listener) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {
        channel.close();
    }
}
