package io.wgfabric.raft.consensus;

import io.wgfabric.raft.consensus.RaftMessage.AppendRequest;
import io.wgfabric.raft.consensus.RaftMessage.AppendResponse;
import io.wgfabric.raft.consensus.RaftMessage.ReadmitRequest;
import io.wgfabric.raft.consensus.RaftMessage.SnapshotRequest;
import io.wgfabric.raft.consensus.RaftMessage.SnapshotResponse;
import io.wgfabric.raft.consensus.RaftMessage.TimeoutNow;
import io.wgfabric.raft.consensus.RaftMessage.VoteRequest;
import io.wgfabric.raft.consensus.RaftMessage.VoteResponse;
import io.wgfabric.raft.consensus.RaftStepOutput.OutboundMessage;
import io.wgfabric.raft.consensus.RaftStepOutput.RejectReason;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The Raft algorithm for one member, free of side effects. It takes events and the current time, and returns {@link
 * RaftStepOutput}. Not thread-safe; a single thread owns the term, vote, role and log. The caller must execute all
 * effects of a step before the next step, and stop permanently if it cannot.
 *
 * <p>An exception means that a safety invariant would be violated, such as a conflict below the commit index; the
 * member must halt.
 */
public final class RaftCore {

    /** The Raft role of a member. A follower that is not in its own configuration is a learner. */
    public enum Role {
        FOLLOWER,
        PRE_CANDIDATE,
        CANDIDATE,
        LEADER
    }

    /** A placeholder heartbeat round number that means "none". It never confirms leadership. */
    static final long NO_ROUND = 0;

    final String self;
    final RaftSettings settings;
    final InMemoryRaftLog log;
    final DiskLossVotingGuard probation;
    final ElectionHandler elections;
    final LeaderRole leaderRole;
    final FollowerRole followerRole;

    /** The voter configurations, keyed by the log index at which each takes effect. The first is from the snapshot. */
    final TreeMap<Long, VoterConfiguration> configurations = new TreeMap<>();

    Role role = Role.FOLLOWER;
    long term;
    /** The Raft term at the time this process started. The member may have been the leader in any term up to it. */
    private long startTerm;

    @Nullable String vote;

    @Nullable String leader;

    long commitIndex;
    /** The milliseconds elapsed since the first {@code step} call. Process pauses are excluded. */
    long now;
    /** The clock reading that the caller passed to the previous {@code step} call, in milliseconds. */
    private long lastClockMillis;

    private boolean clockStarted;
    SnapshotMeta snapshot;
    long snapshotSize;
    Set<String> connected = new TreeSet<>();
    RaftStepOutput effects = new RaftStepOutput();

    /** The last index known to be on the local disk. */
    long persistedIndex;
    /** The index of the last log entry submitted for writing to disk. The write may not have finished. */
    private long flushedIndex;
    /** The last committed index passed to the caller for applying. */
    private long deliveredIndex;

    private long writtenTerm;
    private @Nullable String writtenVote;
    private boolean writtenProbation;

    public RaftCore(String self, RaftSettings settings, ElectionJitterSource jitter, PersistentRaftState state) {
        this.self = self;
        this.settings = settings;
        this.log = new InMemoryRaftLog(state.baseIndex(), state.baseTerm(), state.entries());
        this.term = state.term();
        this.startTerm = term;
        this.vote = state.vote();
        this.writtenTerm = term;
        this.writtenVote = vote;
        this.snapshot = state.snapshot();
        this.snapshotSize = state.snapshotSize();
        this.persistedIndex = log.lastIndex();
        this.flushedIndex = persistedIndex;
        this.deliveredIndex = snapshot.index();
        this.commitIndex = Math.max(snapshot.index(), Math.min(state.commitIndex(), persistedIndex));
        if (log.baseIndex() > snapshot.index() || persistedIndex < snapshot.index()) {
            throw new IllegalStateException("cannot start Raft: the stored log covers indexes " + log.baseIndex() + ".."
                    + persistedIndex + ", which do not include snapshot index " + snapshot.index());
        }
        // Section 4.1: use the latest configuration in the log, or else the snapshot's. Only stored data counts.
        configurations.put(snapshot.index(), snapshot.configuration());
        for (RaftEntry entry : state.entries()) {
            if (entry.index() > snapshot.index()) {
                trackConfiguration(entry);
            }
        }
        this.probation = new DiskLossVotingGuard(this, state.probation(), 1 + jitter.nextLong(Long.MAX_VALUE));
        this.writtenProbation = state.probation();
        this.elections = new ElectionHandler(this, jitter);
        this.leaderRole = new LeaderRole(this);
        this.followerRole = new FollowerRole(this);
    }

    /** Processes the events in order, then runs the timers up to the given monotonic time. */
    public RaftStepOutput step(long nowMillis, List<RaftEvent> events) {
        advanceClock(nowMillis);
        effects = new RaftStepOutput();
        elections.beginStep();
        for (RaftEvent event : events) {
            dispatch(event);
        }
        elections.tick();
        endStep();
        return effects;
    }

    /**
     * Advances the clock that drives Raft timeouts. Adds the elapsed time, capped at {@link #maxStepMillis}. A paused
     * process (CPU starvation, slow disk, suspended VM) cannot receive messages, so a longer gap is no evidence that
     * other members have failed. With fixed timing, the full gap counts.
     */
    private void advanceClock(long nowMillis) {
        long elapsed = clockStarted ? Math.max(0, nowMillis - lastClockMillis) : 0;
        lastClockMillis = clockStarted ? lastClockMillis + elapsed : nowMillis;
        clockStarted = true;
        now += settings.isAdaptive() ? Math.min(elapsed, maxStepMillis()) : elapsed;
    }

    /** Returns the longest expected time between two steps: one heartbeat interval, which is longer while idle. */
    private long maxStepMillis() {
        return role == Role.LEADER
                ? leaderRole.replicator.heartbeatInterval()
                : settings.heartbeatMillis() + elections.remainingIdleMillis();
    }

    /** Returns the time after which the caller must run the next step, even without events. */
    public long millisUntilNextStep() {
        long deadline = role == Role.LEADER ? leaderRole.replicator.nextHeartbeat() : elections.deadline();
        return Math.max(1, Math.min(deadline - now, maxStepMillis()));
    }

    private void dispatch(RaftEvent event) {
        if (event instanceof RaftEvent.MessageReceived received) {
            receive(received.from(), received.message());
        } else if (event instanceof RaftEvent.Proposal proposal) {
            // An earlier incarnation may have led that term and appended the command. A rejection would cause a
            // duplicate proposal, so ignore it.
            if (proposal.term() > startTerm && !writtenProbation) {
                leaderRole.propose(proposal);
            }
        } else if (event instanceof RaftEvent.LogPersisted persisted) {
            // The log may have been truncated since the write; the truncated entries do not count.
            persistedIndex = Math.max(persistedIndex, Math.min(persisted.index(), flushedIndex));
        } else if (event instanceof RaftEvent.ReadIndexRequest read) {
            leaderRole.reads.handleRead(read);
        } else if (event instanceof RaftEvent.MembershipChange change) {
            leaderRole.membership.handleChange(change);
        } else if (event instanceof RaftEvent.TransferLeadership transfer) {
            leaderRole.transfer.start(transfer.target());
        } else if (event instanceof RaftEvent.ConnectivityChanged connectivity) {
            TreeSet<String> reconnected = new TreeSet<>(connectivity.members());
            reconnected.removeAll(connected);
            connected = new TreeSet<>(connectivity.members());
            leaderRole.replicator.syncPeers();
            leaderRole.replicator.onReconnected(reconnected);
            if (leader != null && !connected.contains(leader)) {
                elections.endLeaderIdle();
            }
        } else if (event instanceof RaftEvent.SnapshotTaken taken) {
            onSnapshotTaken(taken);
        } else {
            throw new IllegalArgumentException("unknown event type: " + event);
        }
    }

    private void receive(String from, RaftMessage message) {
        elections.onMessageFrom(from);
        if (message.term() > term) {
            if (message instanceof VoteRequest request) {
                if (from.equals(leader)) {
                    leader = null; // a campaigning leader has given up its lease
                    elections.endLeaderIdle();
                }
                // Section 4.2.3: while the leader lease holds, ignore candidates and do not adopt their term.
                if (!request.transfer() && elections.hasLeaderLease()) {
                    return;
                }
                if (!request.pre()) {
                    becomeFollower(message.term(), null);
                }
            } else if (!(message instanceof VoteResponse response && response.pre() && response.granted())) {
                becomeFollower(message.term(), null);
            }
        } else if (message.term() < term) {
            rejectStaleTerm(from, message);
            return;
        }
        if (message instanceof AppendRequest request) {
            followerRole.handleAppendRequest(from, request);
        } else if (message instanceof AppendResponse response) {
            leaderRole.replicator.handleAppendResponse(from, response);
        } else if (message instanceof VoteRequest request) {
            elections.handleVoteRequest(from, request);
        } else if (message instanceof VoteResponse response) {
            elections.handleVoteResponse(from, response);
        } else if (message instanceof SnapshotRequest request) {
            followerRole.handleSnapshotRequest(from, request);
        } else if (message instanceof SnapshotResponse response) {
            leaderRole.replicator.handleSnapshotResponse(from, response);
        } else if (message instanceof TimeoutNow) {
            elections.handleTimeoutNow();
        } else if (message instanceof ReadmitRequest request) {
            leaderRole.handleReadmit(from, request.token());
        }
    }

    /**
     * Rejects a request from an earlier term, replying with the current term. Otherwise a member with a higher term
     * could never rejoin. The response carries no round: the sender may be the leader of the new term by now, with
     * rounds reset by a restart, and a response to its old request must not confirm its reads (section 6.4).
     */
    private void rejectStaleTerm(String from, RaftMessage message) {
        if (message instanceof VoteRequest request) {
            send(from, new VoteResponse(term, request.pre(), false));
        } else if (message instanceof AppendRequest || message instanceof SnapshotRequest) {
            send(from, new AppendResponse(term, NO_ROUND, false, 0, 0));
        }
    }

    private void endStep() {
        if (role == Role.LEADER) {
            leaderRole.endStep();
            effects.pinnedSnapshot(leaderRole.replicator.pinnedSnapshot());
        }
        probation.endStep();
        if (term != writtenTerm || !Objects.equals(vote, writtenVote) || probation.isActive() != writtenProbation) {
            effects.hardState(new RaftStepOutput.HardState(term, vote, probation.isActive()));
            writtenTerm = term;
            writtenVote = vote;
            // The terms led before the disk loss are unknown, but none is later than the current term.
            startTerm = writtenProbation && !probation.isActive() ? term : startTerm;
            writtenProbation = probation.isActive();
        }
        if (flushedIndex < log.lastIndex()) {
            effects.entries(log.range(flushedIndex + 1, log.lastIndex()));
            flushedIndex = log.lastIndex();
        }
        if (deliveredIndex < commitIndex) {
            effects.committed().addAll(log.range(deliveredIndex + 1, commitIndex));
            deliveredIndex = commitIndex;
        }
    }

    void send(String to, RaftMessage message) {
        effects.messages().add(new OutboundMessage(to, message));
    }

    void becomeFollower(long newTerm, @Nullable String newLeader) {
        if (newTerm > term) {
            term = newTerm;
            vote = null;
        }
        boolean wasLeader = role == Role.LEADER;
        role = Role.FOLLOWER;
        leader = newLeader;
        if (wasLeader) {
            leaderRole.stop();
            elections.resetTimer();
        }
    }

    void append(RaftEntry entry) {
        log.append(entry);
        probation.onAppend(entry);
        trackConfiguration(entry);
    }

    /**
     * Deletes the log entries from {@code index} onward. Reverts any membership changes in those conflicting entries
     * (section 4.1).
     */
    void truncateFrom(long index) {
        if (index <= commitIndex) {
            throw new IllegalStateException("cannot truncate the Raft log at index " + index + ": entries up to "
                    + commitIndex + " are committed");
        }
        log.truncateFrom(index);
        configurations.tailMap(index, true).clear();
        persistedIndex = Math.min(persistedIndex, index - 1);
        flushedIndex = Math.min(flushedIndex, index - 1);
    }

    /**
     * Records the Raft membership change in a log entry, if any. The change takes effect as soon as it is in the log
     * (Raft dissertation, section 4.1).
     */
    private void trackConfiguration(RaftEntry entry) {
        if (entry.kind() == RaftEntry.Kind.CONFIGURATION) {
            configurations.put(entry.index(), VoterConfiguration.decode(entry.data()));
        }
    }

    /** Replaces this member's state with a snapshot from the leader. */
    void restore(SnapshotMeta meta, byte[] data) {
        boolean keepsLog = log.hasTerm(meta.index()) && log.term(meta.index()) == meta.term();
        if (keepsLog) {
            // Section 5.1, figure 5.3: retain the entries that follow the snapshot's last entry.
            log.compactTo(meta.index());
            configurations.headMap(meta.index(), true).clear();
            persistedIndex = Math.max(persistedIndex, meta.index());
            flushedIndex = Math.max(flushedIndex, meta.index());
        } else {
            log.reset(meta.index(), meta.term());
            configurations.clear();
            persistedIndex = meta.index();
            flushedIndex = meta.index();
        }
        configurations.put(meta.index(), meta.configuration());
        commitIndex = meta.index();
        deliveredIndex = meta.index();
        snapshot = meta;
        snapshotSize = data.length;
        effects.install(new RaftStepOutput.SnapshotInstall(meta, data, keepsLog));
    }

    private void onSnapshotTaken(RaftEvent.SnapshotTaken taken) {
        if (taken.meta().index() <= snapshot.index()) {
            return;
        }
        snapshot = taken.meta();
        snapshotSize = taken.size();
        long compactIndex = Math.min(Math.min(taken.retainAfter(), snapshot.index()), persistedIndex);
        if (role == Role.LEADER) {
            long retainAfter = Math.max(
                    leaderRole.replicator.retainAfterIndex(), log.indexRetaining(settings.maxUncommittedBytes()));
            compactIndex = Math.min(compactIndex, retainAfter);
        }
        log.compactTo(compactIndex);
        Long activeIndex = configurations.floorKey(snapshot.index());
        if (activeIndex != null) {
            configurations.headMap(activeIndex, false).clear();
        }
    }

    void rejectProposal(RaftEvent.Proposal proposal, RejectReason reason) {
        effects.rejectedProposals().add(new RaftStepOutput.RejectedProposal(proposal, reason));
    }

    void completeQuery(Object token, @Nullable RejectReason rejectReason, long index) {
        effects.queryResults().add(new RaftStepOutput.QueryResult(token, rejectReason, index));
    }

    public VoterConfiguration configuration() {
        return configurations.lastEntry().getValue();
    }

    long configurationIndex() {
        return configurations.lastKey();
    }

    public boolean isVoter() {
        return configuration().contains(self);
    }

    /**
     * Returns whether this member may campaign. A voter that is being removed may do so until it knows that its removal
     * is committed (section 4.2.2): it may be the only member with that entry, in which case no other can be elected.
     */
    boolean mayCampaign() {
        if (probation.isActive()) {
            return false;
        }
        Long committedIndex = configurations.floorKey(commitIndex);
        long from = committedIndex == null ? configurations.firstKey() : committedIndex;
        for (VoterConfiguration configuration :
                configurations.tailMap(from, true).values()) {
            if (configuration.contains(self)) {
                return true;
            }
        }
        return false;
    }

    public Role role() {
        return role;
    }

    public long term() {
        return term;
    }

    public @Nullable String leader() {
        return leader;
    }

    public long commitIndex() {
        return commitIndex;
    }

    public long lastIndex() {
        return log.lastIndex();
    }

    /** Returns the index before the first retained entry. */
    public long baseIndex() {
        return log.baseIndex();
    }

    /** Returns the term at an index from {@link #baseIndex()} to {@link #lastIndex()}, inclusive. */
    public long termAt(long index) {
        return log.term(index);
    }

    /** Returns the entry at an index above {@link #baseIndex()} and at most {@link #lastIndex()}. */
    public RaftEntry entryAt(long index) {
        return log.get(index);
    }

    /** Returns the current election timeout. A connected quorum elects a leader within a few timeouts. */
    public long electionMillis() {
        return elections.timeout();
    }

    public SnapshotMeta snapshot() {
        return snapshot;
    }

    /** Returns whether this member is a leader that is sending a snapshot to a follower. */
    public boolean isSendingSnapshot() {
        return role == Role.LEADER && leaderRole.replicator.isSendingSnapshot();
    }
}
