package io.wgfabric.core.replica;

import io.wgfabric.api.node.ManagerEndpoints;
import io.wgfabric.api.node.Node;
import io.wgfabric.core.log.RaftLogMetricsListener;
import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.ReplicatedStateMachine;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Adapts a log whose members are a fixed list of API addresses to the manager, which identifies members by node ID. The
 * replicated state maps one to the other. A member that is not a manager yet keeps its address as its ID. Thread-safe.
 */
public final class FixedMembershipLog implements ReplicatedLog {
    private final ReplicatedLog log;
    private volatile Supplier<Collection<Node>> managers = List::of;

    private FixedMembershipLog(ReplicatedLog log) {
        this.log = log;
    }

    /** Like {@link FabricStateReplica#open}, for a log whose member IDs are the managers' {@code HOST:PORT}. */
    public static FabricStateReplica openReplica(ReplicatedLog log, InstantSource clock, int supportedLevel) {
        FixedMembershipLog adapter = new FixedMembershipLog(log);
        FabricStateReplica replica = FabricStateReplica.open(adapter, clock, supportedLevel);
        adapter.managers = () -> replica.view().managers();
        return replica;
    }

    private static String nodeId(Collection<Node> managers, String member) {
        for (Node manager : managers) {
            ManagerEndpoints services = manager.services();
            if (services != null && services.api().equals(member)) {
                return manager.id().text();
            }
        }
        return member;
    }

    private static SortedSet<String> nodeIds(Collection<Node> managers, Collection<String> members) {
        SortedSet<String> ids = new TreeSet<>();
        members.forEach(member -> ids.add(nodeId(managers, member)));
        return Collections.unmodifiableSortedSet(ids);
    }

    @Override
    public RaftMemberStatus status() {
        RaftMemberStatus status = log.status();
        Collection<Node> current = managers.get();
        String leader = status.leader();
        return new RaftMemberStatus(
                nodeId(current, status.self()),
                status.role(),
                leader == null ? null : nodeId(current, leader),
                status.term(),
                status.commitIndex(),
                status.appliedIndex(),
                nodeIds(current, status.voters()),
                nodeIds(current, status.connected()));
    }

    @Override
    public void onBroadcast(BiConsumer<String, byte[]> listener) {
        log.onBroadcast((sender, datagram) -> listener.accept(nodeId(managers.get(), sender), datagram));
    }

    @Override
    public void start(ReplicatedStateMachine replica) {
        log.start(new ReplicatedStateMachine() {
            @Override
            public byte[] onProposal(String member, byte[] command) {
                return replica.onProposal(nodeId(managers.get(), member), command);
            }

            @Override
            public byte[] apply(long index, byte[] command) {
                return replica.apply(index, command);
            }

            @Override
            public Supplier<byte[]> snapshot() {
                return replica.snapshot();
            }

            @Override
            public void restore(byte[] snapshot) {
                replica.restore(snapshot);
            }

            @Override
            public void onHalt(Throwable cause) {
                replica.onHalt(cause);
            }
        });
    }

    @Override
    public boolean hasFixedMembers() {
        return true;
    }

    @Override
    public CompletionStage<Void> addVoter(String memberId, Duration timeout) {
        return requireUnchanged(status().voters().contains(memberId));
    }

    @Override
    public CompletionStage<Void> removeVoter(String memberId, Duration timeout) {
        return requireUnchanged(!status().voters().contains(memberId));
    }

    private static CompletionStage<Void> requireUnchanged(boolean unchanged) {
        return unchanged
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(new ReplicatedLogException(
                        ReplicatedLogException.Outcome.NOT_APPLIED, FixedMembershipRule.MESSAGE));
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
    public void onStatusChange(Runnable listener) {
        log.onStatusChange(listener);
    }

    @Override
    public void broadcast(byte[] datagram) {
        log.broadcast(datagram);
    }

    @Override
    public long rejectedMessageCount() {
        return log.rejectedMessageCount();
    }

    @Override
    public void setMetricsListener(RaftLogMetricsListener listener) {
        log.setMetricsListener(listener);
    }

    @Override
    public long snapshotBytes() {
        return log.snapshotBytes();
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
