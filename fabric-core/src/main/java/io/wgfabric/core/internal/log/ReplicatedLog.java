package io.wgfabric.core.internal.log;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;

/**
 * A replicated command log: every member applies the same commands in the same order.
 *
 * <p>Thread-safe. Only {@link #start} and {@link #close} block on the network.
 */
public interface ReplicatedLog extends AutoCloseable {

    /**
     * Starts this member of the replicated log. Restores the replica from the latest snapshot, replays later committed
     * entries and starts participating in the cluster. Returns once the local log has been read; there may be no leader
     * yet.
     *
     * @throws ReplicatedLogException if the stored log is corrupt or belongs to another member; the message explains
     *     the fix
     */
    void start(ReplicatedStateMachine replica);

    /**
     * Appends a command to the log through the leader. Completes with the result of {@link
     * ReplicatedStateMachine#apply} once the command is durable on a quorum and applied locally.
     *
     * <p>The stage always completes within the timeout. On failure, {@link ReplicatedLogException#outcome()} reports
     * whether the command may still be applied. Commands must be idempotent.
     *
     * <p>The call waits during an election. If the quorum has been unreachable for longer, it fails immediately ({@link
     * ReplicatedLogException#isNoQuorum()}), as do {@link #barrier}, {@link #addVoter} and {@link #removeVoter}. A
     * command in flight to a leader that loses its quorum times out with an unknown outcome, unless a new leader
     * commits it first.
     */
    CompletionStage<byte[]> append(byte[] command, Duration timeout);

    /**
     * Waits asynchronously until this member has applied every command acknowledged before this call. A quorum confirms
     * this in the current term (ReadIndex, Raft dissertation section 6.4). A subsequent read is linearizable.
     */
    CompletionStage<Void> barrier(Duration timeout);

    /** Returns the name and version of the replication engine, such as {@code jgroups-raft 1.1.4.Final}. */
    String engine();

    /** Returns the Raft status as this member knows it, which may be out of date. */
    RaftMemberStatus status();

    /** Adds a listener for changes of leader, role, term or membership. It runs on a log thread; never block it. */
    void onStatusChange(Runnable listener);

    /**
     * Promotes a Raft learner to voter once it has caught up. Does nothing if it is already a voter. May be called on
     * any member. Completes once the new voters have committed an entry together.
     */
    CompletionStage<Void> addVoter(String memberId, Duration timeout);

    /**
     * Removes a Raft voter, if present. The leader transfers leadership before it is removed. Fails for the only voter.
     */
    CompletionStage<Void> removeVoter(String memberId, Duration timeout);

    /**
     * Sends a datagram to all other connected members. The size limit is {@value #MAX_DATAGRAM_BYTES} bytes. Delivery
     * is unordered and best effort. Datagrams carry heartbeat gossip and clock readings, so the cluster time stops if a
     * multi-member log never delivers any.
     */
    void broadcast(byte[] datagram);

    /** Sets the listener for other members' broadcasts. It gets the sender's ID and payload, and must not block. */
    void onBroadcast(BiConsumer<String, byte[]> listener);

    /** Returns the number of messages dropped since startup because their sender was not authorized. */
    default long rejectedMessageCount() {
        return 0;
    }

    /** Sets the listener for latency measurements. A log without a disk never calls it. */
    default void setMetricsListener(RaftLogMetricsListener listener) {}

    /** Returns the size of this member's latest snapshot on disk in bytes, or 0 if there is none. */
    default long snapshotBytes() {
        return 0;
    }

    /** Takes a snapshot of the replica and compacts the log up to it. */
    CompletionStage<Void> snapshot();

    /** Stops the log, first transferring leadership if this member is the leader. Idempotent. */
    @Override
    void close();

    /** The maximum size of a {@link #broadcast} datagram, in bytes. */
    int MAX_DATAGRAM_BYTES = 1 << 20;

    /** The maximum size of a command passed to {@link #append}, in bytes. */
    int MAX_COMMAND_BYTES = 1 << 20;
}
