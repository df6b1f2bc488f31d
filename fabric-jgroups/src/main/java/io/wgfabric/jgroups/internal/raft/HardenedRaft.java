package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.jgroups.internal.membership.Generation;
import io.wgfabric.jgroups.internal.membership.MemberId;
import io.wgfabric.jgroups.internal.storage.DurableLog;
import io.wgfabric.jgroups.internal.storage.Snapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jgroups.Address;
import org.jgroups.EmptyMessage;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.protocols.raft.AppendEntriesRequest;
import org.jgroups.protocols.raft.AppendEntriesResponse;
import org.jgroups.protocols.raft.AppendResult;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.RaftHeader;
import org.jgroups.protocols.raft.Role;
import org.jgroups.raft.Options;
import org.jgroups.raft.util.CommitTable;
import org.jspecify.annotations.Nullable;

/**
 * RAFT with the commit rule of the Raft paper, and with {@linkplain Generation generations} instead of its membership
 * changes. The superclass still batches, appends and sends entries, counts acknowledgments and applies what is
 * committed. Its thread is the Raft thread; {@link #execute} runs other work on it.
 */
final class HardenedRaft extends RAFT {
    static final short PROTOCOL_ID = RAFT_ID;

    /** The size of a message with entries or part of a snapshot. It delays a heartbeat by 0.2 s at 10 Mbit/s. */
    static final int MAX_CHUNK_BYTES = 256 << 10;

    private static final int MAX_QUEUED_REQUESTS = 4 * PendingRequests.MAX_PENDING;

    /** The rest of the member, as the Raft thread calls it. */
    interface Listener {
        /** Runs after each batch of requests, and when a deadline of the {@link RaftTiming} is due. */
        void afterStep();

        /** Runs when the stored log has been applied, before the first step. */
        void onReplayed();

        /** Runs for each message of the current term that comes from the leader. */
        void onLeaderContact(boolean hasEntries);

        /** Runs on a leader when it has sent a message that every follower answers. */
        void onFollowersQueried();

        /** Runs for each response of the current term, also if this member has resigned since its request. */
        void onFollowerResponse(Address follower);

        void onGenerationStarted();

        /** Runs when entries have been appended, with their size. */
        void onAppended(int bytes);

        /** Runs on a leader when a follower needs entries that a snapshot would discard. */
        void onFollowerLagging();

        void onFailure(Throwable cause);
    }

    private static final class Task extends Request {
        final Runnable action;

        Task(Runnable action) {
            this.action = action;
        }
    }

    private static final class Append extends DownRequest {
        final int bytes;

        Append(byte[] entry) {
            super(new CompletableFuture<>(), entry, 0, entry.length, false, null, false);
            bytes = entry.length;
        }
    }

    private final MemberId self;
    private final DurableLog storage;
    private final StateMachineAdapter machine;
    private final RaftTiming timing;
    private final VerifyingFollower follower;
    private final Listener listener;
    private final StallDetector stalls;
    private List<MemberId> connected = List.of();

    /** The last term that this process has led or may have led before it restarted. */
    private long lastLedTerm;

    private boolean stepped;
    private boolean fetching;

    HardenedRaft(
            DurableLog storage,
            StateMachineAdapter machine,
            RaftTiming timing,
            StallDetector stalls,
            Listener listener) {
        this.stalls = stalls;
        this.storage = storage;
        this.machine = machine;
        this.timing = timing;
        this.listener = listener;
        self = storage.member();
        lastLedTerm = storage.currentTerm();
        follower = new VerifyingFollower(this, storage);
        impl = follower;
        id = RAFT_ID;
        dynamic_view_changes = false;
        processing_queue_max_size = MAX_QUEUED_REQUESTS;
        raftId(self.raftId()).maxLogCacheSize(0).logUseFsync(true).log(storage).stateMachine(machine);
    }

    // The Raft thread

    /** Runs a task on the Raft thread. Returns false if the queue is full. Thread-safe. */
    boolean execute(Runnable task) {
        return processing_queue.offer(new Task(task));
    }

    /** Returns where the Raft thread is now. Thread-safe. */
    Throwable stackTrace() {
        var trace = new Throwable("the Raft thread is blocked here");
        Optional.ofNullable(runner.getThread()).map(Thread::getStackTrace).ifPresent(trace::setStackTrace);
        return trace;
    }

    /** Ends the Raft thread and waits for it. The protocols then cannot race with the thread that stops them. */
    void stopThread() throws InterruptedException {
        runner.stop();
        Thread thread = runner.getThread();
        if (thread != null && !thread.equals(Thread.currentThread())) {
            thread.join();
        }
    }

    @Override
    public void init() throws Exception {
        super.init();
        runner.threadName("fabric-raft").daemon(true);
    }

    @Override
    protected void processQueue() {
        stepped = false;
        resendInterval(timing.planSleep());
        super.processQueue();
        if (!stepped) {
            process(List.of());
        }
    }

    /** Handles messages before proposals. In a mixed batch, the superclass appends even after losing leadership. */
    @Override
    protected void process(List<Request> requests) {
        stepped = true;
        stalls.setWatching(true);
        timing.advance();
        try {
            List<Append> appends = new ArrayList<>();
            for (Request request : requests) {
                if (request instanceof Append append) {
                    appends.add(append);
                } else if (!machine.isStopped()) {
                    ((Task) request).action.run();
                }
            }
            if (!machine.isStopped()) {
                lead(appends);
                listener.afterStep();
            }
        } catch (RuntimeException | Error e) {
            listener.onFailure(e);
        } finally {
            stalls.setWatching(false);
        }
    }

    /** Handles a message at once. {@link MessageDispatcher} has already moved it to the Raft thread. */
    @Override
    public @Nullable Object up(Message message) {
        RaftHeader header = message.getHeader(id);
        if (header == null) {
            return up_prot.up(message);
        }
        boolean isAppend = header instanceof AppendEntriesRequest;
        if (header.currTerm() >= currentTerm()) {
            handleUpRequest(message, header);
            if (isAppend) {
                listener.onLeaderContact(message.<LogEntries>getObject().size() > 0);
            } else if (header.currTerm() == currentTerm()) {
                listener.onFollowerResponse(message.getSrc());
            }
        } else if (isAppend) {
            // jgroups-raft drops the request silently, so a member with a higher term would never rejoin.
            var rejection = new AppendResult(AppendResult.Result.FAIL_ENTRY_NOT_FOUND, commit_index);
            down(new EmptyMessage(message.getSrc()).putHeader(id, new AppendEntriesResponse(currentTerm(), rejection)));
        }
        return null;
    }

    // Leading

    /**
     * Refuses to lead a term twice. An appointment can arrive again after a restart, and the entries that this member
     * had sent but not stored would then be replaced within their own term.
     */
    @Override
    public int trySetLeaderAndTerm(Address leader, long term) {
        return self.address().equals(leader) && term <= lastLedTerm ? -1 : super.trySetLeaderAndTerm(leader, term);
    }

    @Override
    protected RAFT changeRole(Role role) {
        impl.destroy();
        impl = role == Role.Leader ? new ResendingLeader(this, storage, timing) : follower;
        impl.init();
        if (role == Role.Leader) {
            lastLedTerm = currentTerm();
            timing.scheduleIn(0);
        }
        return this;
    }

    /** Queues a proposal, which is dropped unless this member leads when its turn comes. False if the queue is full. */
    boolean append(Proposal proposal) {
        return processing_queue.offer(new Append(proposal.encode()));
    }

    /**
     * Like {@link #append(Proposal)}, for REDIRECT. The future never completes, so REDIRECT sends no response. The
     * proposer learns the outcome from its own log, and repeats a proposal that a full queue has dropped. Thread-safe.
     */
    @Override
    public CompletableFuture<byte[]> setAsync(
            byte[] buffer, int offset, int length, boolean internal, @Nullable Options options) {
        if (internal || offset != 0 || length != buffer.length) {
            throw new UnsupportedOperationException("only whole proposals can be appended");
        }
        offer(new Append(buffer));
        return new CompletableFuture<>();
    }

    @Override
    public CompletableFuture<byte[]> getAsync(byte[] buffer, int offset, int length, @Nullable Options options) {
        throw new UnsupportedOperationException("read-only requests commit entries without a quorum; use a barrier");
    }

    private void lead(List<Append> appends) {
        if (isLeader() && storage.termAt(last_appended) != currentTerm()) {
            // Entries of earlier terms can be committed only together with one of this term.
            appends.add(0, new Append(Proposal.noop(currentTerm()).encode()));
        }
        int start = 0;
        while (start < appends.size() && impl instanceof ResendingLeader leader) {
            int end = start;
            for (int bytes = 0; end < appends.size() && bytes < MAX_CHUNK_BYTES; end++) {
                bytes += appends.get(end).bytes;
            }
            leader.onEntriesSent();
            listener.onFollowersQueried();
            super.process(List.copyOf(appends.subList(start, end)));
            start = end;
        }
        if (impl instanceof ResendingLeader leader) {
            flushCommitTable();
            if (leader.sendHeartbeatIfDue()) {
                listener.onFollowersQueried();
            }
        }
    }

    @Override
    protected void sendAppendEntriesMessage(Address member, CommitTable.Entry progress) {
        if (impl instanceof ResendingLeader leader && !machine.isStopped()) {
            leader.resendIfRejected(member, progress);
        }
    }

    void resendChunk(Address member, long first, long last) {
        listener.onFollowerLagging();
        resend(member, first, last);
    }

    /** Returns whether this member leads, and knows the commit index because it has committed an entry itself. */
    boolean isEstablishedLeader() {
        return isLeader() && storage.termAt(commit_index) == currentTerm();
    }

    /** Returns the last index that a follower is known to have. Call this only on the leader. */
    long matchIndex(MemberId member) {
        CommitTable.Entry progress = commit_table.get(member.address());
        return progress == null ? 0 : progress.matchIndex();
    }

    /** Makes a follower respond, also while the leader is idle. */
    void query(MemberId member) {
        if (impl instanceof ResendingLeader leader) {
            leader.sendHeartbeat(member.address());
        }
    }

    /** Sets the members that are connected. Those that are not voters receive the log as learners. */
    void setConnected(List<MemberId> members) {
        List<MemberId> previous = connected;
        connected = members;
        updateView();
        members.stream().filter(member -> !previous.contains(member)).forEach(this::query);
    }

    private void updateView() {
        List<Address> members = Stream.of(List.of(self), machine.generation().voters(), connected)
                .flatMap(List::stream)
                .distinct()
                .map(MemberId::address)
                .toList();
        handleView(new View(self.address(), 0, members));
    }

    // Committing

    /**
     * Commits and applies entries. A leader commits only up to an entry of its own term (Raft paper, section 5.4.2).
     * A stop entry starts the next generation at once, so no later entry of the old one is applied, and no snapshot can
     * be taken in between.
     */
    @Override
    protected RAFT commitLogTo(long index, boolean serializeResponse) {
        if (isLeader() && storage.termAt(Math.min(index, last_appended)) != currentTerm()) {
            return this;
        }
        while (commit_index < Math.min(index, last_appended) && !machine.isStopped()) {
            Generation before = machine.generation();
            super.commitLogTo(endOfGeneration(commit_index + 1, Math.min(index, last_appended)), serializeResponse);
            if (machine.generation().number() != before.number()) {
                Address firstLeader = machine.generation().voters().get(0).address();
                // A member that had to fetch its own appointment may have led that term, and forgotten it with its
                // disk.
                startGeneration(fetching && firstLeader.equals(self.address()) ? null : firstLeader);
            }
        }
        return this;
    }

    /** Returns whether the log has a stop entry that is not known to be committed. */
    boolean hasPendingStop() {
        return LongStream.rangeClosed(commit_index + 1, last_appended)
                .anyMatch(index -> Proposal.isStop(storage.entryAt(index)));
    }

    /** Returns the index of the first stop entry in a range of the log, or the end of the range. */
    long endOfGeneration(long first, long last) {
        long index = first;
        while (index < last && !Proposal.isStop(storage.entryAt(index))) {
            index++;
        }
        return index;
    }

    @Override
    protected void applyCommit(long index, boolean serializeResponse) throws Exception {
        machine.beforeApply(index, storage.entryAt(index));
        super.applyCommit(index, serializeResponse);
        stalls.advance();
    }

    /** Continues the log with the voters of the state machine's generation. Repeating this after a crash is safe. */
    private void startGeneration(@Nullable Address firstLeader) {
        Generation generation = machine.generation();
        if (impl instanceof ResendingLeader leader) {
            leader.sendHeartbeat(null); // tells the followers that the stop entry is committed
        }
        setLeaderAndTerm(null);
        // Storing the term also syncs the commit index. That must come first: the entries after the stop entry may be
        // what committed it, so without either of them this member could help to elect a leader that lacks it.
        storage.currentTerm(generation.firstTerm());
        if (last_appended > commit_index && storage.termAt(commit_index + 1) < generation.firstTerm()) {
            deleteAllLogEntriesStartingFrom(commit_index + 1);
        }
        members(generation.voters().stream().map(MemberId::raftId).toList());
        updateView();
        if (currentTerm() < generation.firstTerm()) {
            setLeaderAndTerm(firstLeader, generation.firstTerm());
        }
        listener.onGenerationStarted();
    }

    // Restoring and catching up

    /** Restores the snapshot and replays the committed entries. jgroups-raft calls this before its thread starts. */
    @Override
    public void initStateMachineFromLog() throws IOException {
        long committed = storage.commitIndex();
        Snapshot snapshot = storage.readSnapshot();
        commit_index = 0;
        if (snapshot != null) {
            restore(snapshot);
        }
        commitLogTo(committed, false);
        listener.onReplayed();
    }

    /** Replaces the state with a snapshot from another member, unless this member has committed as much already. */
    void install(Snapshot snapshot) {
        if (snapshot.index() > commit_index) {
            storage.install(snapshot);
            // Decoding a large state takes long, but waits for nothing.
            stalls.setWatching(false);
            restore(snapshot);
            stalls.setWatching(true);
        }
    }

    private void restore(Snapshot snapshot) {
        setLeaderAndTerm(null);
        machine.restore(snapshot);
        commit_index = snapshot.index();
        last_appended = storage.lastAppended();
        startGeneration(null);
        currentTerm(snapshot.term());
    }

    /** Appends and applies entries that another member has committed. They follow this member's commit index. */
    void appendCommitted(long previousIndex, LogEntries entries) {
        LogEntry[] array = entries.toArray();
        long lastTerm = array[array.length - 1].term();
        if (previousIndex <= commit_index
                && Generation.numberOf(lastTerm) == machine.generation().number()) {
            setLeaderAndTerm(null);
            currentTerm(lastTerm);
            fetching = true;
            follower.handleAppendEntriesRequest(
                    entries, null, previousIndex, storage.termAt(previousIndex), 0, previousIndex + array.length);
            fetching = false;
        }
    }

    /** Leaves snapshots to {@link SnapshotScheduler}. jgroups-raft would write them on the Raft thread. */
    @Override
    protected void snapshotIfNeeded(int bytesAdded) {
        listener.onAppended(bytesAdded);
    }
}
