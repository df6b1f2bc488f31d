package io.wgfabric.jgroups;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.Message;
import org.jgroups.ObjectMessage;
import org.jgroups.protocols.raft.AppendEntriesRequest;
import org.jgroups.protocols.raft.InstallSnapshotRequest;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.Role;
import org.jgroups.raft.Options;
import org.jgroups.raft.util.CommitTable;
import org.jgroups.util.ByteArrayDataInputStream;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * RAFT with the commit rule, heartbeats, bounded retransmission and background snapshots. The superclass still batches,
 * appends and sends entries, counts acknowledgments and applies what is committed.
 */
final class HardenedRaft extends RAFT {
    /** The interval of heartbeats, and the unit of election timeouts. */
    static final Duration TICK = Duration.ofMillis(100);

    private static final int MAX_RESEND_BYTES = 2 << 20;
    private static final Duration RESEND_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofSeconds(10);

    /** Entries or a snapshot on their way to a follower. */
    private record Transfer(long lastIndex, long deadlineNanos) {}

    private final DurableLog storage;
    private final HardenedElection election;
    private final StateMachineAdapter machine;
    private final VerifyingFollower follower;
    private final Executor snapshotWriter;
    private final Runnable afterStep;
    private final Map<Address, Transfer> transfers = new HashMap<>();

    private CompletableFuture<Void> lastSnapshot = CompletableFuture.completedFuture(null);
    private long nextTickNanos = System.nanoTime();
    private long announcedCommit;

    /** @param afterStep runs under the Raft lock after each batch of requests, and at least once per tick */
    HardenedRaft(
            Membership membership,
            DurableLog storage,
            HardenedElection election,
            StateMachineAdapter machine,
            Executor snapshotWriter,
            Runnable afterStep) {
        this.storage = storage;
        this.election = election;
        this.machine = machine;
        this.snapshotWriter = snapshotWriter;
        this.afterStep = afterStep;
        follower = new VerifyingFollower(this, storage, election);
        impl = follower;
        id = RAFT_ID;
        dynamic_view_changes = false;
        processing_queue_max_size = (membership.members().size() + 1) * ProposalTracker.MAX_PENDING;
        raftId(membership.self()).members(membership.members()).resendInterval(TICK.toMillis());
        maxLogCacheSize(0).logUseFsync(true).log(storage).stateMachine(machine).stateMachineLoaded(true);
    }

    /** Restores the snapshot and replays the committed entries. It does not need a connected channel. */
    void replay() throws IOException {
        ByteBuffer snapshot = storage.getSnapshot();
        if (snapshot != null) {
            var in = new ByteArrayDataInputStream(snapshot);
            internal_state.readFrom(in);
            machine.readContentFrom(in);
        }
        commit_index = storage.firstAppended();
        last_appended = storage.lastAppended();
        commitLogTo(storage.commitIndex(), false);
    }

    @Override
    public long createNewTerm() {
        synchronized (election) {
            return super.createNewTerm();
        }
    }

    @Override
    public RAFT setLeaderAndTerm(@Nullable Address leader, long term) {
        synchronized (election) {
            return super.setLeaderAndTerm(leader, term);
        }
    }

    @Override
    protected RAFT changeRole(Role role) {
        super.changeRole(role);
        if (role != Role.Leader) {
            impl = follower;
        }
        transfers.clear();
        offer(new Request() {}); // wakes the Raft thread
        return this;
    }

    @Override
    public CompletableFuture<byte[]> getAsync(byte[] buffer, int offset, int length, @Nullable Options options) {
        throw new UnsupportedOperationException("read-only requests commit entries without a quorum; use a barrier");
    }

    @Override
    public CompletableFuture<byte[]> setAsync(
            byte[] buffer, int offset, int length, boolean internal, @Nullable Options options) {
        if (internal) {
            throw new UnsupportedOperationException("the member list is fixed");
        }
        return super.setAsync(buffer, offset, length, false, options);
    }

    @Override
    protected void processQueue() {
        super.processQueue();
        process(List.of());
    }

    /** Handles messages before proposals. In a mixed batch, the superclass appends even after losing leadership. */
    @Override
    protected void process(List<Request> requests) {
        List<Request> messages = new ArrayList<>();
        List<Request> proposals = new ArrayList<>();
        requests.forEach(request -> (request instanceof DownRequest ? proposals : messages).add(request));
        synchronized (election) {
            if (machine.isStopped()) {
                return;
            }
            super.process(messages);
            if (isLeader() && storage.termAt(last_appended) != currentTerm()) {
                byte[] noop = Proposal.noop(currentTerm()).encode();
                proposals.add(0, new DownRequest(new CompletableFuture<>(), noop, 0, noop.length, false, null, false));
            }
            if (!proposals.isEmpty()) {
                announcedCommit = commit_index;
                super.process(proposals);
            }
            boolean tick = System.nanoTime() - nextTickNanos >= 0;
            if (tick) {
                nextTickNanos = System.nanoTime() + TICK.toNanos();
                election.tick();
            }
            if (isLeader()) {
                storage.endRecovery();
                flushCommitTable();
                if (tick || commit_index > announcedCommit) {
                    sendHeartbeat();
                }
            }
            afterStep.run();
        }
    }

    /** Announces the commit index. A follower that lacks the last entry rejects this, which triggers a resend. */
    private void sendHeartbeat() {
        long term = currentTerm();
        var header = new AppendEntriesRequest(
                local_addr, term, last_appended, storage.termAt(last_appended), term, commit_index);
        down_prot.down(new ObjectMessage(null, new LogEntries())
                .putHeader(id, header)
                .setFlag(Message.TransientFlag.DONT_LOOPBACK));
        announcedCommit = commit_index;
    }

    /** A leader commits only up to an entry of its own term (Raft paper, section 5.4.2). */
    @Override
    protected RAFT commitLogTo(long index, boolean serializeResponse) {
        boolean olderTerm = isLeader() && storage.termAt(Math.min(index, last_appended)) != currentTerm();
        return olderTerm || machine.isStopped() ? this : super.commitLogTo(index, serializeResponse);
    }

    @Override
    protected void applyCommit(long index, boolean serializeResponse) throws Exception {
        machine.beforeApply(index, storage.termAt(index));
        super.applyCommit(index, serializeResponse);
    }

    /** Sends a follower that rejected the last request its next chunk of entries, or the snapshot; one at a time. */
    @Override
    protected void sendAppendEntriesMessage(Address member, CommitTable.Entry progress) {
        synchronized (election) {
            long next = progress.nextIndex();
            long now = System.nanoTime();
            Transfer transfer = transfers.get(member);
            boolean waiting = transfer != null && next <= transfer.lastIndex() && now - transfer.deadlineNanos() < 0;
            boolean rejected = progress.sendSingleMessage();
            if (!isLeader() || !rejected || waiting || next > last_appended) {
                return;
            }
            transfers.keySet().retainAll(commit_table.keys());
            if (next > storage.firstAppended()) {
                long last = storage.endOfChunk(next, MAX_RESEND_BYTES);
                resend(member, next, last);
                transfers.put(member, new Transfer(last, now + RESEND_TIMEOUT.toNanos()));
            } else {
                DurableLog.Snapshot snapshot = storage.readSnapshot();
                var header = new InstallSnapshotRequest(currentTerm(), local_addr, snapshot.index(), snapshot.term());
                down_prot.down(new BytesMessage(member, snapshot.content()).putHeader(id, header));
                transfers.put(member, new Transfer(snapshot.index(), now + SNAPSHOT_TIMEOUT.toNanos()));
            }
        }
    }

    @Override
    protected void takeSnapshot() {
        if (lastSnapshot.isDone()) {
            lastSnapshot = snapshotAsync();
        }
    }

    /** Captures the state now, and encodes and writes it on another thread. */
    @Override
    public CompletableFuture<Void> snapshotAsync() {
        synchronized (election) {
            long index = commit_index;
            long term = storage.termAt(index);
            Supplier<byte[]> state = machine.capture();
            curr_log_size = 0;
            return CompletableFuture.runAsync(
                    () -> {
                        storage.writeSnapshot(index, term, () -> encodeSnapshot(state.get()));
                        synchronized (election) {
                            storage.truncate(index);
                        }
                    },
                    snapshotWriter);
        }
    }

    /** Returns a snapshot in the layout that jgroups-raft installs: the member list, then the state machine's part. */
    private ByteBuffer encodeSnapshot(byte[] state) throws IOException {
        var out = new ByteArrayDataOutputStream(state.length + 1024);
        synchronized (election) {
            internal_state.writeTo(out);
        }
        StateMachineAdapter.writeState(state, out);
        return ByteBuffer.wrap(out.buffer(), 0, out.position());
    }
}
