package io.wgfabric.jgroups.raft;

import io.wgfabric.jgroups.raft.Effects.Refusal;
import io.wgfabric.jgroups.raft.Effects.Send;
import io.wgfabric.jgroups.raft.Message.AppendRequest;
import io.wgfabric.jgroups.raft.Message.AppendResponse;
import io.wgfabric.jgroups.raft.Message.Readmit;
import io.wgfabric.jgroups.raft.Message.SnapshotRequest;
import io.wgfabric.jgroups.raft.Message.SnapshotResponse;
import io.wgfabric.jgroups.raft.Message.TimeoutNow;
import io.wgfabric.jgroups.raft.Message.VoteRequest;
import io.wgfabric.jgroups.raft.Message.VoteResponse;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The consensus of one member: events and the time go in, {@link Effects} come out. Not thread-safe; one thread owns
 * term, vote, role and log. The caller carries out all effects of a step before the next one, and stops for good when
 * it cannot.
 *
 * <p>An exception means that a rule would be broken (such as a conflict below the commit index): the member must halt.
 */
public final class RaftCore {

    /** The role of a member. A follower that its own configuration does not list is a learner. */
    public enum Role {
        FOLLOWER,
        PRE_CANDIDATE,
        CANDIDATE,
        LEADER
    }

    /** The round before the first one of any leader; it confirms nothing. */
    static final long NO_ROUND = 0;

    final String self;
    final RaftSettings settings;
    final EntryLog log;
    final Probation probation;
    final Elections elections;
    final Leading leading;
    final FollowerRole following;

    /** Configurations by the index of their entry, the snapshot's (or none) first; the last one is in force. */
    final TreeMap<Long, Configuration> configurations = new TreeMap<>();

    Role role = Role.FOLLOWER;
    long term;
    /** This run of the member led none of the terms up to this one; an earlier run may have led them. */
    private long startTerm;

    @Nullable String vote;

    @Nullable String leader;

    long commit;
    /** The member's own time: it begins at the first step, and stands still while the process does. */
    long now;
    /** The time of the caller's clock at the last step. */
    private long clock;

    private boolean stepped;
    SnapshotMeta snapshot;
    long snapshotSize;
    Set<String> connected = new TreeSet<>();
    Effects out = new Effects();

    /** The last index that is on disk here. */
    long persisted;
    /** The last index that was given to the caller to be written. */
    private long handed;
    /** The last committed index that was given to the caller to be applied. */
    private long delivered;

    private long writtenTerm;
    private @Nullable String writtenVote;
    private boolean writtenProbation;

    public RaftCore(String self, RaftSettings settings, Jitter jitter, Restored disk) {
        this.self = self;
        this.settings = settings;
        this.log = new EntryLog(disk.baseIndex(), disk.baseTerm(), disk.entries());
        this.term = disk.term();
        this.startTerm = term;
        this.vote = disk.vote();
        this.writtenTerm = term;
        this.writtenVote = vote;
        this.snapshot = disk.snapshot();
        this.snapshotSize = disk.snapshotSize();
        this.persisted = log.lastIndex();
        this.handed = persisted;
        this.delivered = snapshot.index();
        this.commit = Math.max(snapshot.index(), Math.min(disk.commit(), persisted));
        if (log.baseIndex() > snapshot.index() || persisted < snapshot.index()) {
            throw new IllegalStateException("log " + log.baseIndex() + ".." + persisted
                    + " does not reach the snapshot at " + snapshot.index());
        }
        // Latest configuration entry in the log, else the snapshot's (section 4.1): taken from the data alone.
        configurations.put(snapshot.index(), snapshot.configuration());
        for (Entry entry : disk.entries()) {
            if (entry.index() > snapshot.index()) {
                noteConfiguration(entry);
            }
        }
        this.probation = new Probation(this, disk.probation(), 1 + jitter.below(Long.MAX_VALUE));
        this.writtenProbation = disk.probation();
        this.elections = new Elections(this, jitter);
        this.leading = new Leading(this);
        this.following = new FollowerRole(this);
    }

    /**
     * Takes events in order, then lets the time pass.
     *
     * @param nowMillis a monotonic time
     */
    public Effects step(long nowMillis, List<RaftEvent> events) {
        pass(nowMillis);
        out = new Effects();
        elections.arm();
        for (RaftEvent event : events) {
            dispatch(event);
        }
        elections.tick();
        finish();
        return out;
    }

    /**
     * Lets the member's own time pass. A process that did not run for a while (short of processor time, a slow disk, a
     * paused machine) could hear nobody, so that time says nothing of the others: of a longer gap between two steps one
     * heartbeat counts. Fixed timing counts all.
     */
    private void pass(long nowMillis) {
        long passed = stepped ? Math.max(0, nowMillis - clock) : 0;
        clock = stepped ? clock + passed : nowMillis;
        stepped = true;
        now += settings.electionDoublings() == 0 ? passed : Math.min(passed, settings.heartbeatMillis());
    }

    /**
     * Returns the milliseconds until the next step is due without any event: until the next heartbeat of a leader, or
     * the election deadline of any other member. Never more than a heartbeat, since of a longer gap no more counts.
     */
    public long restMillis() {
        long due = role == Role.LEADER ? leading.replication.nextHeartbeat() : elections.deadline();
        return Math.max(1, Math.min(due - now, settings.heartbeatMillis()));
    }

    private void dispatch(RaftEvent event) {
        if (event instanceof RaftEvent.Received received) {
            receive(received.from(), received.message());
        } else if (event instanceof RaftEvent.Propose propose) {
            // This member does not remember what an earlier run of it led: the command may be in the log, and after a
            // refusal it would be proposed again.
            if (propose.term() > startTerm && !writtenProbation) {
                leading.propose(propose);
            }
        } else if (event instanceof RaftEvent.Persisted done) {
            // A truncation in between has lowered the last index; what was written then does not count.
            persisted = Math.max(persisted, Math.min(done.index(), handed));
        } else if (event instanceof RaftEvent.Read read) {
            leading.reads.ask(read);
        } else if (event instanceof RaftEvent.Change change) {
            leading.membership.change(change);
        } else if (event instanceof RaftEvent.Transfer transfer) {
            leading.transfer.begin(transfer.target());
        } else if (event instanceof RaftEvent.Connected hint) {
            TreeSet<String> back = new TreeSet<>(hint.members());
            back.removeAll(connected);
            connected = new TreeSet<>(hint.members());
            leading.replication.syncPeers();
            leading.replication.resend(back);
        } else if (event instanceof RaftEvent.SnapshotTaken taken) {
            snapshotTaken(taken);
        } else {
            throw new IllegalArgumentException("unknown event " + event);
        }
    }

    private void receive(String from, Message message) {
        elections.heard(from);
        if (message.term() > term) {
            if (message instanceof VoteRequest request) {
                if (from.equals(leader)) {
                    leader = null; // a member that asks for votes leads no more, so no lease holds
                }
                // Section 4.2.3: a member that hears from a live leader ignores candidates, and keeps even its term.
                if (!request.transfer() && elections.leaseHolds()) {
                    return;
                }
                if (!request.pre()) {
                    becomeFollower(message.term(), null);
                }
            } else if (!(message instanceof VoteResponse response && response.pre() && response.granted())) {
                becomeFollower(message.term(), null);
            }
        } else if (message.term() < term) {
            answerStale(from, message);
            return;
        }
        if (message instanceof AppendRequest request) {
            following.append(from, request);
        } else if (message instanceof AppendResponse response) {
            leading.replication.acknowledged(from, response);
        } else if (message instanceof VoteRequest request) {
            elections.requested(from, request);
        } else if (message instanceof VoteResponse response) {
            elections.answered(from, response);
        } else if (message instanceof SnapshotRequest request) {
            following.snapshotChunk(from, request);
        } else if (message instanceof SnapshotResponse response) {
            leading.replication.chunkAcknowledged(from, response);
        } else if (message instanceof TimeoutNow) {
            elections.timeoutNow();
        } else if (message instanceof Readmit request) {
            leading.readmit(from, request.token());
        }
    }

    /**
     * Tells the new term to a member that speaks in an old one; otherwise a member with a high term stays deaf for
     * ever. The answer carries no round: the member that asked may lead the new term by now, with rounds that begin
     * anew after a restart, and what was said to its predecessor must not confirm its reads (section 6.4).
     */
    private void answerStale(String from, Message message) {
        if (message instanceof VoteRequest request) {
            send(from, new VoteResponse(term, request.pre(), false));
        } else if (message instanceof AppendRequest || message instanceof SnapshotRequest) {
            send(from, new AppendResponse(term, NO_ROUND, false, 0, 0));
        }
    }

    private void finish() {
        if (role == Role.LEADER) {
            leading.finish();
            out.kept(leading.replication.kept());
        }
        probation.finish();
        if (term != writtenTerm || !Objects.equals(vote, writtenVote) || probation.isOn() != writtenProbation) {
            out.hardState(new Effects.HardState(term, vote, probation.isOn()));
            writtenTerm = term;
            writtenVote = vote;
            // It is not known which terms the run before the loss led; by now there have been no later ones.
            startTerm = writtenProbation && !probation.isOn() ? term : startTerm;
            writtenProbation = probation.isOn();
        }
        if (handed < log.lastIndex()) {
            out.entries(log.range(handed + 1, log.lastIndex()));
            handed = log.lastIndex();
        }
        if (delivered < commit) {
            out.committed().addAll(log.range(delivered + 1, commit));
            delivered = commit;
        }
    }

    void send(String to, Message message) {
        out.messages().add(new Send(to, message));
    }

    void becomeFollower(long newTerm, @Nullable String newLeader) {
        if (newTerm > term) {
            term = newTerm;
            vote = null;
        }
        boolean led = role == Role.LEADER;
        role = Role.FOLLOWER;
        leader = newLeader;
        if (led) {
            leading.stop();
            elections.resetTimer();
        }
    }

    void append(Entry entry) {
        log.append(entry);
        probation.appended(entry);
        noteConfiguration(entry);
    }

    /** Drops a conflicting suffix, and with it the configurations in it (section 4.1). */
    void truncateFrom(long index) {
        if (index <= commit) {
            throw new IllegalStateException("conflict at index " + index + ", at or below the commit index " + commit
                    + ": this member's data belong to another history of the cluster");
        }
        log.truncateFrom(index);
        configurations.tailMap(index, true).clear();
        persisted = Math.min(persisted, index - 1);
        handed = Math.min(handed, index - 1);
    }

    /** Notes the configuration in an entry. It counts from the moment it is in the log (section 4.1). */
    private void noteConfiguration(Entry entry) {
        if (entry.kind() == Entry.Kind.CONFIGURATION) {
            configurations.put(entry.index(), Configuration.decode(entry.data()));
        }
    }

    /** Makes an installed snapshot the state of this member. */
    void restore(SnapshotMeta meta, byte[] data) {
        boolean keepsLog = log.knows(meta.index()) && log.term(meta.index()) == meta.term();
        if (keepsLog) {
            // Section 5.1, figure 5.3: what follows the snapshot's last entry stays.
            log.compactTo(meta.index());
            configurations.headMap(meta.index(), true).clear();
            persisted = Math.max(persisted, meta.index());
            handed = Math.max(handed, meta.index());
        } else {
            log.reset(meta.index(), meta.term());
            configurations.clear();
            persisted = meta.index();
            handed = meta.index();
        }
        configurations.put(meta.index(), meta.configuration());
        commit = meta.index();
        delivered = meta.index();
        snapshot = meta;
        snapshotSize = data.length;
        out.install(new Effects.Install(meta, data, keepsLog));
    }

    private void snapshotTaken(RaftEvent.SnapshotTaken taken) {
        if (taken.meta().index() <= snapshot.index()) {
            return;
        }
        snapshot = taken.meta();
        snapshotSize = taken.size();
        long dispensable = Math.min(Math.min(taken.keepAfter(), snapshot.index()), persisted);
        if (role == Role.LEADER) {
            long needed = Math.max(leading.replication.needed(), log.before(settings.maxUncommittedBytes()));
            dispensable = Math.min(dispensable, needed);
        }
        log.compactTo(dispensable);
        Long inForce = configurations.floorKey(snapshot.index());
        if (inForce != null) {
            configurations.headMap(inForce, false).clear();
        }
    }

    void refuse(RaftEvent.Propose propose, Refusal reason) {
        out.refused().add(new Effects.Refused(propose, reason));
    }

    void answer(Object token, @Nullable Refusal refusal, long index) {
        out.answers().add(new Effects.Answer(token, refusal, index));
    }

    public Configuration configuration() {
        return configurations.lastEntry().getValue();
    }

    long configurationIndex() {
        return configurations.lastKey();
    }

    public boolean isVoter() {
        return configuration().has(self);
    }

    /**
     * Returns whether this member may campaign. A voter that is being removed may until its removal is known to be
     * committed (section 4.2.2). It may be the only one that has the entry, and then nobody else could be elected.
     */
    boolean mayCampaign() {
        if (probation.isOn()) {
            return false;
        }
        Long committed = configurations.floorKey(commit);
        long from = committed == null ? configurations.firstKey() : committed;
        for (Configuration configuration : configurations.tailMap(from, true).values()) {
            if (configuration.has(self)) {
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

    public @Nullable String vote() {
        return vote;
    }

    public @Nullable String leader() {
        return leader;
    }

    public long commit() {
        return commit;
    }

    public long lastIndex() {
        return log.lastIndex();
    }

    /** The index before the first entry that is held; entries up to the last index follow. */
    public long baseIndex() {
        return log.baseIndex();
    }

    /** The entry's term; the index is at least {@link #baseIndex()} and at most {@link #lastIndex()}. */
    public long termAt(long index) {
        return log.term(index);
    }

    /** The entry; the index is above {@link #baseIndex()} and at most {@link #lastIndex()}. */
    public Entry entryAt(long index) {
        return log.get(index);
    }

    /**
     * The election timeout as it is now, in milliseconds: a majority that can talk has a leader within a few of these.
     */
    public long electionMillis() {
        return elections.timeout();
    }

    public SnapshotMeta snapshot() {
        return snapshot;
    }

    /** Whether this leader is sending a snapshot; a newer one can wait, since both would have to be kept. */
    public boolean isSendingSnapshot() {
        return role == Role.LEADER && leading.replication.isSendingSnapshot();
    }
}
