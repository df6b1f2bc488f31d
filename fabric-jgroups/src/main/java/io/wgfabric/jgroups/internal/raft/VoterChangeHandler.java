package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.jgroups.internal.membership.Generation;
import io.wgfabric.jgroups.internal.membership.MemberId;
import io.wgfabric.jgroups.internal.raft.ControlMessage.VoterRequest;
import io.wgfabric.jgroups.internal.raft.PendingRequests.Request;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jgroups.Address;
import org.jspecify.annotations.Nullable;

/**
 * Adds and removes voters, and hands leadership over. Each of these starts a new {@link Generation}.
 *
 * <p>The member that wants a change repeats its request to the leader until a generation with the desired voters has
 * committed an entry. The leader acts on a request when it can, and keeps no record of it, so a change survives lost
 * messages and leader changes without any further protocol.
 */
final class VoterChangeHandler {
    /** A learner becomes a voter if it acknowledges the entry at this index before the deadline. */
    private record CatchUp(MemberId learner, long term, long index, long deadline) {}

    private record Change(Request request, String member, boolean votes) {}

    private final MemberId self;
    private final HardenedRaft raft;
    private final StateMachineAdapter machine;
    private final RaftTiming timing;
    private final Supplier<List<MemberId>> connected;
    private final Predicate<String> allowedMembers;
    private final List<Change> changes = new ArrayList<>();
    private final Map<Address, CatchUp> catchUps = new HashMap<>();
    private long retryDeadline;
    private @Nullable Request handover;
    private long stopProposedInTerm;

    VoterChangeHandler(
            MemberId self,
            HardenedRaft raft,
            StateMachineAdapter machine,
            RaftTiming timing,
            Supplier<List<MemberId>> connected,
            Predicate<String> allowedMembers) {
        this.self = self;
        this.raft = raft;
        this.machine = machine;
        this.timing = timing;
        this.connected = connected;
        this.allowedMembers = allowedMembers;
    }

    /** Starts a change. The local state must be current, or an outdated list of voters could seem to satisfy it. */
    void change(Request request, String member, boolean votes) {
        changes.add(new Change(request, member, votes));
        retryDeadline = timing.now();
    }

    /** Completes the request when another voter leads, or when none can. */
    void handOver(Request request) {
        handover = request;
    }

    void tick() {
        if (handover != null) {
            continueHandover(handover);
        }
        changes.forEach(this::completeIfSettled);
        changes.removeIf(change -> change.request().isDone());
        Address leader = raft.leader();
        if (!changes.isEmpty() && leader != null && timing.pollDeadline(retryDeadline)) {
            retryDeadline = timing.scheduleIn(timing.heartbeatInterval());
            for (Change change : changes) {
                if (change.request().setMayTakeEffect(true)) {
                    raft.down(new VoterRequest(raft.currentTerm(), change.member(), change.votes()).toMessage(leader));
                }
            }
        }
    }

    private void completeIfSettled(Change change) {
        Generation generation = machine.generation();
        if (isLastVoter(change.member()) && !change.votes()) {
            change.request().fail("cannot remove " + change.member() + ", because it is the only Raft voter");
        } else if (isSatisfied(change.member(), change.votes())
                && machine.establishedGeneration().number() == generation.number()) {
            change.request().complete(new byte[0]);
        }
    }

    private boolean isLastVoter(String name) {
        return machine.generation().voters().size() == 1 && machine.generation().hasVoterNamed(name);
    }

    /** A member that has lost its disk is not a voter, although a voter of its name exists. */
    private boolean isSatisfied(String name, boolean votes) {
        Generation generation = machine.generation();
        return votes
                ? find(name).map(generation.voters()::contains).orElse(generation.hasVoterNamed(name))
                : !generation.hasVoterNamed(name);
    }

    private Optional<MemberId> find(String name) {
        return Stream.concat(Stream.of(self), connected.get().stream())
                .filter(member -> member.name().equals(name))
                .findAny();
    }

    /** A request is valid only in its term, so a late copy cannot undo a later change. */
    void onRequest(VoterRequest request) {
        String name = request.member();
        if (request.term() != raft.currentTerm() || !canProposeStop() || isSatisfied(name, request.votes())) {
            return;
        }
        if (request.votes()) {
            find(name).ifPresent(this::startCatchUp);
        } else if (name.equals(self.name())) {
            // The successor removes this member. A remaining voter is then the first to know of the commit.
            proposeHandover();
        } else {
            proposeStop(machine.generation().without(name).ledBy(self));
        }
    }

    /**
     * Gives a learner one election timeout to acknowledge the entries that exist now (Raft dissertation, section 4.2.1).
     * A learner that cannot do so would delay writes as a voter. The next request starts another attempt.
     */
    private void startCatchUp(MemberId learner) {
        catchUps.values().removeIf(this::hasExpired);
        long deadline = timing.now() + timing.electionTimeout();
        catchUps.putIfAbsent(
                learner.address(), new CatchUp(learner, raft.currentTerm(), raft.lastAppended(), deadline));
        raft.query(learner);
    }

    private boolean hasExpired(CatchUp catchUp) {
        return catchUp.term() != raft.currentTerm() || timing.now() > catchUp.deadline();
    }

    void onFollowerResponse(Address follower) {
        CatchUp catchUp = catchUps.get(follower);
        if (catchUp != null
                && !hasExpired(catchUp)
                && allowedMembers.test(catchUp.learner().name())
                && raft.matchIndex(catchUp.learner()) >= catchUp.index()
                && canProposeStop()) {
            proposeStop(machine.generation().with(catchUp.learner()).ledBy(self));
        }
    }

    private void continueHandover(Request request) {
        Generation generation = machine.generation();
        boolean hasMajority = connectedVoters().count() + 1 >= generation.majority();
        boolean isEstablished = machine.establishedGeneration().number() == generation.number();
        if (request.isDone()
                || generation.voters().size() == 1
                || !hasMajority
                || (!raft.isLeader() && isEstablished)) {
            request.complete(new byte[0]);
            handover = null;
        } else if (canProposeStop()) {
            proposeHandover();
        }
    }

    private Stream<MemberId> connectedVoters() {
        return connected.get().stream().filter(machine.generation().voters()::contains);
    }

    /** Starts a generation with the same voters. Its leader is the most current one that is not being removed. */
    private void proposeHandover() {
        Generation generation = machine.generation();
        connectedVoters()
                .max(Comparator.comparing((MemberId voter) -> allowedMembers.test(voter.name()))
                        .thenComparingLong(raft::matchIndex))
                .ifPresent(successor ->
                        proposeStop(new Generation(generation.number() + 1, generation.voters()).ledBy(successor)));
    }

    /** A second stop entry would be harmless, because nothing after the first is applied, but it is not needed. */
    private boolean canProposeStop() {
        return raft.isEstablishedLeader() && stopProposedInTerm != raft.currentTerm();
    }

    private void proposeStop(Generation next) {
        if (raft.append(Proposal.stop(raft.currentTerm(), next))) {
            stopProposedInTerm = raft.currentTerm();
        }
    }
}
