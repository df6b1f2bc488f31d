package io.wgfabric.raft.consensus;

import io.wgfabric.raft.consensus.RaftCore.Role;
import io.wgfabric.raft.consensus.RaftMessage.VoteRequest;
import io.wgfabric.raft.consensus.RaftMessage.VoteResponse;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Runs Raft leader elections (dissertation section 3.4). It uses pre-vote (9.6), and a leader lease against disruptive
 * candidates (4.2.3). Only a timeout starts an election; the candidate counts votes by member ID against its own latest
 * configuration.
 *
 * <p>Two timeouts adapt to network and host latency, because messages must take much less than the election timeout
 * (section 3.4). The leader timeout exceeds the heartbeat gaps observed from live leaders, and the campaign timeout
 * exceeds the observed round trips. Each member adapts independently. This is safe because no safety rule depends on
 * time, and live because a leader sends at least two heartbeats within the minimum timeout of any member, unless that
 * member has agreed to wait longer for an idle leader.
 */
final class ElectionHandler {
    /** The number of election timeouts after which a leader counts as stable. The minimum timeout is the unit. */
    private static final int MIN_STABLE_TIMEOUTS = 10;
    /** The number of network round trips in an election: one for the pre-vote and one for the vote. */
    private static final int ROUND_TRIPS = 2;

    private static final long NEVER = Long.MIN_VALUE / 2;

    private final RaftCore core;
    private final ElectionJitterSource jitter;
    private final AdaptiveTimeout leaderTimeout;
    private final AdaptiveTimeout campaignTimeout;
    private final Set<String> preVotes = new TreeSet<>();
    private final Set<String> votes = new TreeSet<>();
    /**
     * Whether this member must start an election because its log may be the most up to date. This is set when a member
     * with a shorter or older log asks for a vote. This member may not be a voter according to its own log: the leader
     * that added it has failed, and so has the next leader, which reached only this member. No other member can be
     * elected then, so this one campaigns and leads until it has committed (section 4.2.2 does the same for a voter
     * that is being removed).
     */
    private boolean neededAsCandidate;

    /** Whether this member is letting a competing candidate win. Both started a pre-vote at the same time. */
    private boolean yielding;

    private long deadline = -1;

    /** The time from which the leader's silence counts. It is in the future while an idle leader owes no heartbeat. */
    private long lastLeaderContact = NEVER;

    /** The term of the election that this member is trying to win. It is 0 if there is none. */
    private long candidateTerm;

    private long votesRequestedAt;

    /** The last term known to have had a leader. */
    private long lastLeaderTerm = -1;

    private long leaderElectedAt = NEVER;
    private @Nullable String lastLeader;

    /** The last term whose election was triggered by a leadership transfer. */
    private long transferTerm;

    /** The ID of the leader that most recently timed out. Null once that leader is heard from again. */
    private @Nullable String suspectedLeader;

    private long suspectedLeaderContact;

    ElectionHandler(RaftCore core, ElectionJitterSource jitter) {
        this.core = core;
        this.jitter = jitter;
        this.leaderTimeout = new AdaptiveTimeout(core.settings);
        this.campaignTimeout = new AdaptiveTimeout(core.settings);
    }

    void beginStep() {
        leaderTimeout.advance(core.now);
        campaignTimeout.advance(core.now);
        if (deadline < 0) {
            resetTimer();
        }
    }

    void resetTimer() {
        setDeadline(leaderTimeout.millis());
    }

    void expireTimer() {
        deadline = core.now;
    }

    /**
     * Schedules the next election after this delay plus jitter. The jitter only needs to cover an election's round
     * trips.
     */
    private void setDeadline(long millis) {
        deadline = core.now + millis + jitter.nextLong(campaignTimeout.millis());
    }

    long deadline() {
        return deadline;
    }

    /** Returns the current election timeout. Any quorum operation, including an election, should complete within it. */
    long timeout() {
        return Math.max(leaderTimeout.millis(), campaignTimeout.millis());
    }

    void onLeaderContact() {
        if (core.term == lastLeaderTerm) {
            recordLeaderGap(core.now - lastLeaderContact);
        }
        lastLeaderContact = core.now;
        onLeaderKnown();
        resetTimer();
    }

    /** Postpones the election and extends the lease after the contact in which the leader said that it is idle. */
    void onLeaderIdle() {
        lastLeaderContact += core.settings.idleHeartbeatMillis();
        deadline += core.settings.idleHeartbeatMillis();
    }

    /** Undoes {@link #onLeaderIdle}, so that an idle leader that fails is replaced as fast as a busy one. */
    void endLeaderIdle() {
        if (lastLeaderContact > core.now) {
            lastLeaderContact = core.now;
            resetTimer();
        }
    }

    /** Returns the time for which an idle leader may still be silent, or 0. */
    long remainingIdleMillis() {
        return Math.max(0, lastLeaderContact - core.now);
    }

    /**
     * Raises the election timeout after a long gap between heartbeats. The new timeout exceeds the gap. A gap long
     * enough to suggest a partition is ignored.
     */
    private void recordLeaderGap(long millis) {
        if (leaderTimeout.isWithinMax(millis)) {
            leaderTimeout.raiseTo(millis + millis / 2);
        }
    }

    /** Records how long a member or a quorum took to respond. */
    void recordRoundTrip(long millis) {
        campaignTimeout.raiseTo(ROUND_TRIPS * millis);
    }

    private void backOff() {
        campaignTimeout.raiseTo(2 * campaignTimeout.millis());
    }

    private void onLeaderKnown() {
        neededAsCandidate = false;
        if (core.term != lastLeaderTerm) {
            if (core.now - leaderElectedAt < MIN_STABLE_TIMEOUTS * core.settings.electionMillis()) {
                backOff();
            }
            lastLeaderTerm = core.term;
            // A short-lived leader after a transfer is no sign of a short timeout: no timeout elected it.
            leaderElectedAt = core.term == transferTerm ? NEVER : core.now;
            lastLeader = core.leader;
        }
    }

    /** Raises the election timeout if the sender is a leader that was wrongly presumed dead. */
    void onMessageFrom(String from) {
        if (from.equals(suspectedLeader)) {
            suspectedLeader = null;
            recordLeaderGap(core.now - suspectedLeaderContact);
        }
    }

    /** Returns whether this member considers a leader to be alive. A leader without a quorum steps down. */
    boolean hasLeaderLease() {
        return core.role == Role.LEADER
                || (core.leader != null && core.now - lastLeaderContact < leaderTimeout.millis());
    }

    void tick() {
        if (core.role == Role.LEADER) {
            onLeaderKnown();
            core.leaderRole.tick();
        } else if (core.now >= deadline || isSoleVoter()) {
            onTimeout();
        }
    }

    private void onTimeout() {
        if (core.role == Role.CANDIDATE) {
            backOff();
        } else if (core.leader != null) {
            suspectedLeader = lastLeader;
            suspectedLeaderContact = lastLeaderContact;
        }
        if (core.mayCampaign() || (neededAsCandidate && !core.probation.isActive())) {
            campaign(true, false);
        } else {
            core.leader = null;
            resetTimer();
        }
    }

    private boolean isSoleVoter() {
        return core.configuration().voters().size() == 1 && core.isVoter();
    }

    /**
     * Starts an election immediately at the leader's request (section 3.10). The vote requests override the leader
     * lease on other members.
     */
    void handleTimeoutNow() {
        if (core.isVoter() && core.role != Role.LEADER && !core.probation.isActive()) {
            campaign(false, true);
        }
    }

    private void campaign(boolean preVote, boolean transfer) {
        core.leader = null;
        Set<String> tally = preVote ? preVotes : votes;
        tally.clear();
        tally.add(core.self);
        if (preVote) {
            core.role = Role.PRE_CANDIDATE;
            yielding = false;
        } else {
            core.role = Role.CANDIDATE;
            core.term++;
            core.vote = core.self;
            candidateTerm = core.term;
            votesRequestedAt = core.now;
            transferTerm = transfer ? core.term : transferTerm;
        }
        setDeadline(campaignTimeout.millis());
        if (core.configuration().hasQuorum(tally)) {
            onQuorumGranted(preVote);
            return;
        }
        long campaignTerm = preVote ? core.term + 1 : core.term;
        VoteRequest request =
                new VoteRequest(campaignTerm, preVote, transfer, core.log.lastIndex(), core.log.lastTerm());
        for (String voter : core.configuration().voters()) {
            if (!voter.equals(core.self)) {
                core.send(voter, request);
            }
        }
    }

    private void onQuorumGranted(boolean preVote) {
        if (preVote) {
            campaign(false, false);
        } else {
            candidateTerm = 0;
            core.role = Role.LEADER;
            core.leader = core.self;
            core.leaderRole.start();
        }
    }

    /** Handles a vote request for the current term, or a pre-vote request for a later one. */
    void handleVoteRequest(String from, VoteRequest request) {
        // Section 3.6.1: the log with the later last term is more up to date; for equal terms, the longer log.
        boolean logUpToDate = request.lastTerm() > core.log.lastTerm()
                || (request.lastTerm() == core.log.lastTerm() && request.lastIndex() >= core.log.lastIndex());
        boolean canGrant = logUpToDate && !core.probation.isActive();
        neededAsCandidate |= !logUpToDate;
        if (request.pre()) {
            boolean granted = canGrant && request.term() > core.term;
            // Simultaneous pre-candidates would both succeed and then split the vote, so the lower ID goes first.
            yielding |= granted && from.compareTo(core.self) < 0;
            core.send(from, new VoteResponse(granted ? request.term() : core.term, true, granted));
            return;
        }
        transferTerm = request.transfer() ? request.term() : transferTerm;
        boolean granted = canGrant && (core.vote == null || core.vote.equals(from));
        if (granted) {
            core.vote = from;
            core.role = Role.FOLLOWER;
            resetTimer();
        }
        core.send(from, new VoteResponse(core.term, false, granted));
    }

    /**
     * Counts a vote response for the current election. Responses for other elections are dropped. Votes remain valid
     * for their term even after this member has started a pre-vote for the next one; otherwise no leader could be
     * elected when responses take longer than the timeout.
     */
    void handleVoteResponse(String from, VoteResponse response) {
        boolean preVote = response.pre();
        boolean isCurrentRound = preVote
                ? core.role == Role.PRE_CANDIDATE && response.term() == core.term + 1
                : candidateTerm == core.term && response.term() == core.term;
        if (!isCurrentRound) {
            return;
        }
        if (!preVote) {
            recordRoundTrip(core.now - votesRequestedAt);
        }
        Set<String> tally = preVote ? preVotes : votes;
        if (response.granted() && tally.add(from) && core.configuration().hasQuorum(tally) && !(preVote && yielding)) {
            onQuorumGranted(preVote);
        }
    }
}
