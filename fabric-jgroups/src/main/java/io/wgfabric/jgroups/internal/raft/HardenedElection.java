package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.jgroups.internal.membership.Generation;
import io.wgfabric.jgroups.internal.membership.MemberId;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.jgroups.Address;
import org.jgroups.EmptyMessage;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.raft.ELECTION2;
import org.jgroups.protocols.raft.RaftHeader;
import org.jspecify.annotations.Nullable;

/**
 * ELECTION2, driven by timers instead of JGroups views. A view says whom its coordinator reaches, not whom the leader
 * reaches, so stock jgroups-raft keeps a leader that has lost its majority and replaces one that has not.
 *
 * <p>A follower that misses the heartbeats forgets the leader and asks the voters for a pre-vote (Raft dissertation,
 * section 9.6). Only voters without a leader grant it, so a member that is merely cut off disturbs no one. With a
 * majority of grants, the superclass runs a round: the member starts a term, collects each voter's last log position,
 * and appoints the voter with the most recent log. That is safe if the votes belong to that term, come from a majority,
 * and were not cast in the middle of an append. A leader resigns when a majority stops responding (section 6.2).
 */
final class HardenedElection extends ELECTION2 {
    static final short PROTOCOL_ID = ELECTION_ID;

    /** The magic ID of a vote response, whose class jgroups-raft does not export. */
    private static final short VOTE_RESPONSE = VOTE_REQ + 1;

    /** How many times consecutive rounds without a result double the time that the next one is given. */
    private static final int MAX_BACKOFF_DOUBLINGS = 3;

    private static final long NEVER = -1;

    private final MemberId self;
    private final RaftTiming timing;
    private final Runnable onLeaderless;
    private Generation generation = Generation.NONE;

    // As a follower.
    private long deadline;
    private long lastEntries;
    private long lastContact;
    private long contactTerm = NEVER;
    private boolean expectsIdleLeader;
    private int rounds;
    private final Set<Address> preVotes = new HashSet<>();
    private boolean preVoting;
    private long collectingTerm = NEVER;

    // As a leader: the voters that have responded since the oldest message that a majority has not answered.
    private final Set<Address> responders = new HashSet<>();
    private long queriedAt = NEVER;

    /** @param onLeaderless runs about once per election timeout while this member has no leader */
    HardenedElection(MemberId self, RaftTiming timing, Runnable onLeaderless) {
        this.self = self;
        this.timing = timing;
        this.onLeaderless = onLeaderless;
        id = ELECTION_ID;
    }

    /** Sets the voters. This member comes first in the view, so that it wins a tie: it has just reached a majority. */
    void setGeneration(Generation next) {
        generation = next;
        List<Address> voters = Stream.concat(next.voters().stream().filter(self::equals), next.voters().stream())
                .distinct()
                .map(MemberId::address)
                .toList();
        view = new View(self.address(), next.number(), voters);
        queriedAt = NEVER;
        preVoting = false;
        deadline = timing.scheduleIn(raft.leader() == null ? jitter() : timing.electionTimeout());
    }

    @Override
    protected void handleView(View ignored) {}

    /** Returns whether this member is collecting votes. */
    boolean isCandidate() {
        return collectingTerm == raft.currentTerm() && raft.leader() == null;
    }

    // Following

    /** Postpones the election. A leader that sends no entries for a while slows its heartbeats. */
    void onLeaderContact(boolean hasEntries) {
        boolean sameLeader = contactTerm == raft.currentTerm();
        if (sameLeader && !expectsIdleLeader) {
            timing.observeDelay(timing.now() - lastContact);
        }
        if (hasEntries) {
            lastEntries = timing.now();
        }
        expectsIdleLeader = lastEntries == 0 || timing.isFollowerIdle(lastEntries);
        contactTerm = raft.currentTerm();
        lastContact = timing.now();
        rounds = 0;
        preVoting = false;
        deadline =
                timing.scheduleIn(timing.electionTimeout() + (expectsIdleLeader ? timing.idleHeartbeatInterval() : 0));
    }

    /** Gives up on a disconnected leader at once. Its connection closes when its process ends. */
    void onDisconnected(Address member) {
        if (member.equals(raft.leader())) {
            contactTerm = NEVER;
            deadline = timing.scheduleIn(0);
        }
    }

    /** Acts on the timeouts that are due. */
    void tick() {
        if (raft.isLeader()) {
            checkQuorum();
        } else if (!timing.pollDeadline(deadline)) {
            queriedAt = raft.leader() == null ? queriedAt : NEVER;
        } else if (raft.leader() != null) {
            raft.setLeaderAndTerm(null);
            deadline = timing.scheduleIn(jitter());
        } else {
            deadline = timing.scheduleIn(timing.electionTimeout() / 2 + jitter());
            onLeaderless.run();
            requestPreVotes();
        }
    }

    /** Returns a random delay, so that the voters do not start their rounds at the same time. */
    private long jitter() {
        return generation.voters().size() == 1 ? 0 : ThreadLocalRandom.current().nextLong(timing.electionTimeout() / 2);
    }

    private void requestPreVotes() {
        if (generation.voters().contains(self)) {
            preVotes.clear();
            preVoting = true;
            sendPreVoteMessage(null, PRE_VOTE_REQ);
        }
    }

    /** Unlike the superclass, states the term, which identifies the generation and tells the requester what to exceed. */
    private void sendPreVoteMessage(@Nullable Address destination, short magicId) {
        try {
            RaftHeader header = ClassConfigurator.create(magicId);
            down_prot.down(new EmptyMessage(destination).putHeader(id, header.currTerm(raft.currentTerm())));
        } catch (ClassNotFoundException e) {
            throw new AssertionError("ELECTION2 registers its headers", e);
        }
    }

    @Override
    protected void handleMessage(Message message, RaftHeader header) {
        switch (header.getMagicId()) {
            case PRE_VOTE_REQ -> {
                if (raft.leader() == null && generation.voters().contains(self)) {
                    sendPreVoteMessage(message.getSrc(), PRE_VOTE_RSP);
                }
            }
            case PRE_VOTE_RSP -> onPreVote(message.getSrc(), header.currTerm());
            case VOTE_RESPONSE -> {
                // The superclass would count a late vote of an earlier round.
                if (isCandidate() && header.currTerm() == collectingTerm) {
                    super.handleMessage(message, header);
                    appointIfMajority();
                }
            }
            default -> {
                // A request for a vote, or an appointment. Either gets time to take effect.
                if (header.currTerm() >= raft.currentTerm()) {
                    queriedAt = raft.isLeader() ? queriedAt : NEVER;
                    super.handleMessage(message, header);
                    awaitRound();
                }
            }
        }
    }

    private void onPreVote(Address voter, long voterTerm) {
        if (!preVoting || raft.leader() != null) {
            return;
        }
        raft.currentTerm(voterTerm);
        preVotes.add(voter);
        if (preVotes.size() >= generation.majority()) {
            startRound();
        }
    }

    /** Does what the voting thread of the superclass does, without waiting for voters beyond a majority. */
    private void startRound() {
        if (Generation.numberOf(raft.currentTerm() + 1) != generation.number()) {
            throw new IllegalStateException("generation " + generation.number() + " has used up its Raft terms");
        }
        collectingTerm = raft.createNewTerm();
        getVotes().reset(view.getMembers());
        sendVoteRequest(collectingTerm);
        awaitRound();
        rounds++;
    }

    /** Waits longer after each failed round, because a slow network or disk can make a round outlast the timeout. */
    private void awaitRound() {
        preVoting = false;
        deadline = timing.scheduleIn((timing.electionTimeout() << Math.min(rounds, MAX_BACKOFF_DOUBLINGS)) + jitter());
    }

    private void appointIfMajority() {
        // This member's own vote is needed for the tie.
        if (getVotes().numberOfValidResponses() >= generation.majority()
                && getVotes().getValidResults().contains(self.address())) {
            long term = collectingTerm;
            Address leader = Objects.requireNonNull(determineLeader());
            collectingTerm = NEVER;
            rounds = 0;
            raft.trySetLeaderAndTerm(leader, term);
            sendLeaderElectedMessage(leader, term);
            awaitRound();
        }
    }

    // Leading

    void onFollowersQueried() {
        if (queriedAt == NEVER && generation.majority() > 1) {
            queriedAt = timing.now();
            responders.clear();
        }
    }

    void onFollowerResponse(Address follower) {
        if (queriedAt != NEVER
                && generation.voter(follower).isPresent()
                && responders.add(follower)
                && responders.size() + 1 >= generation.majority()) {
            timing.observeDelay(timing.now() - queriedAt);
            queriedAt = NEVER;
        }
    }

    private void checkQuorum() {
        // A leader that is deposed by a higher term gives its successor time to appear.
        deadline = timing.now() + timing.electionTimeout();
        if (queriedAt != NEVER && timing.pollDeadline(queriedAt + timing.electionTimeout())) {
            raft.setLeaderAndTerm(null);
            // The query stays open. If the responses are only late, their delay then raises the timeout.
            timing.scheduleIn(timing.electionTimeout());
        }
    }
}
