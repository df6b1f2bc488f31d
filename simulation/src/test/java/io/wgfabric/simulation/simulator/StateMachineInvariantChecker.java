package io.wgfabric.simulation.simulator;

import static io.wgfabric.simulation.simulator.InvariantViolationException.check;

import io.wgfabric.api.AuditEntry;
import io.wgfabric.api.Command;
import io.wgfabric.api.CommandOutcome;
import io.wgfabric.api.CommandRejection;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.Token;
import io.wgfabric.core.codec.StateCodec;
import io.wgfabric.core.state.FabricStateMachine;
import io.wgfabric.core.state.InternalCommand;
import io.wgfabric.core.state.model.AuditLogHashChain;
import io.wgfabric.core.state.model.CommandEnvelope;
import io.wgfabric.core.state.model.FabricState;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks the invariants of the replicated state machine under faults. Each revision has exactly one state, each request
 * is applied once with one outcome, addresses are unique, token limits hold, and the audit chain verifies.
 */
final class StateMachineInvariantChecker {
    /** How often, in log entries, the replicas' full states are compared. In between, only their hashes are. */
    private static final int FULL_COMPARE_INTERVAL = 8;

    private record RequestKey(Actor.Kind kind, String actor, RequestId request) {}

    @SuppressWarnings("ArrayRecordComponent") // shared bytes, never compared
    private record EncodedOutcome(CommandOutcome outcome, byte[] encoded) {}

    /** A token or quarantine lifetime that is longer than any simulation. A run simulates only seconds. */
    private static final Duration LONG_TTL = Duration.ofHours(1);

    private final InstantSource trueTime;
    private final BooleanSupplier hadSingleVoter;
    private final List<FabricState> history = new ArrayList<>(List.of(FabricState.empty()));
    private final Map<Long, EncodedOutcome> outcomeByIndex = new HashMap<>();
    private final Map<RequestKey, CommandOutcome> outcomes = new HashMap<>();
    private final Map<TokenId, Integer> joinCounts = new HashMap<>();
    private final Set<TokenId> longLivedTokens = new HashSet<>();

    /**
     * @param hadSingleVoter whether the cluster ever had only one voter, whose clock was then trusted even if skewed
     */
    StateMachineInvariantChecker(InstantSource trueTime, BooleanSupplier hadSingleVoter) {
        this.trueTime = trueTime;
        this.hadSingleVoter = hadSingleVoter;
    }

    FabricState latestState() {
        return history.get(history.size() - 1);
    }

    FabricState stateAt(long revision) {
        return history.get((int) revision);
    }

    @Nullable CommandOutcome outcomeOf(Actor actor, RequestId request) {
        return outcomes.get(new RequestKey(actor.kind(), actor.id(), request));
    }

    /** Checks that every member gets the same result for a log entry. Returns the encoded result. */
    byte[] checkApplied(
            long index, CommandEnvelope envelope, FabricState before, FabricStateMachine.ApplyResult result) {
        EncodedOutcome expected = outcomeByIndex.get(index);
        if (expected == null) {
            checkFirstApply(envelope, before, result);
            expected = new EncodedOutcome(result.outcome(), StateCodec.encode(result.outcome()));
            outcomeByIndex.put(index, expected);
        } else if (!expected.outcome().equals(result.outcome())) {
            throw new InvariantViolationException("members computed different outcomes for entry " + index);
        }
        if (index % FULL_COMPARE_INTERVAL == 0) {
            checkStateMatches("a member", result.state());
        }
        return expected.encoded();
    }

    void checkRestored(String member, FabricState state) {
        checkStateMatches(member, state);
    }

    private void checkStateMatches(String member, FabricState state) {
        long revision = state.revision().number();
        if (revision >= history.size() || !stateAt(revision).equals(state)) {
            throw new InvariantViolationException(member + " has a divergent state at revision " + revision);
        }
    }

    private void checkFirstApply(CommandEnvelope envelope, FabricState before, FabricStateMachine.ApplyResult result) {
        RequestKey key =
                new RequestKey(envelope.actor().kind(), envelope.actor().id(), envelope.request());
        CommandOutcome original = outcomes.putIfAbsent(key, result.outcome());
        if (original != null) {
            if (!result.state().equals(before) || !original.equals(result.outcome())) {
                throw new InvariantViolationException("request " + envelope.request() + " was applied twice");
            }
            return;
        }
        FabricState after = result.state();
        if (after.revision().number() != history.size()) {
            throw new InvariantViolationException("revision " + after.revision() + " does not follow "
                    + latestState().revision());
        }
        history.add(after);
        checkAuditChain(before, after);
        checkTime(envelope.command(), result);
        if (result.outcome() instanceof CommandOutcome.Accepted
                && envelope.command() instanceof InternalCommand.JoinNode join) {
            checkTokenUses(join, after);
            checkUniqueAddresses(after);
        }
    }

    /**
     * Checks that the cluster tolerates one manager with a wrong clock. That clock must not move the cluster's time
     * forward or cause an early expiry.
     */
    private void checkTime(Command command, FabricStateMachine.ApplyResult result) {
        if (hadSingleVoter.getAsBoolean()) {
            return;
        }
        Instant now = trueTime.instant();
        Instant time = result.state().time();
        check(!time.isAfter(now), "cluster time " + time + " is ahead of the true time " + now);
        if (!(result.outcome() instanceof CommandOutcome.Accepted)) {
            boolean expired = command instanceof InternalCommand.JoinNode join
                    && result.outcome() instanceof CommandOutcome.Rejected rejected
                    && rejected.rejection().reason() == CommandRejection.Reason.TOKEN_EXPIRED
                    && longLivedTokens.contains(join.token());
            check(!expired, "token with a TTL of hours expired within seconds: " + command);
        } else if (command instanceof InternalCommand.CreateToken create
                && create.ttl().compareTo(LONG_TTL) >= 0) {
            longLivedTokens.add(create.token());
        } else {
            check(
                    !(command instanceof InternalCommand.EndQuarantine),
                    "quarantine with a duration of hours ended early: " + command);
        }
    }

    private static void checkAuditChain(FabricState before, FabricState after) {
        boolean routine = after.routineAudit().count() > before.routineAudit().count();
        AuditLogHashChain oldChain = routine ? before.routineAudit() : before.audit();
        AuditLogHashChain newChain = routine ? after.routineAudit() : after.audit();
        AuditEntry entry = newChain.entries().lastEntry().getValue();
        if (newChain.count() != oldChain.count() + 1
                || after.audit().count() + after.routineAudit().count()
                        != before.audit().count() + before.routineAudit().count() + 1
                || !AuditLogHashChain.verify(oldChain.lastHash(), entry)
                || !entry.hash().equals(newChain.lastHash())) {
            throw new InvariantViolationException("audit chain is broken at entry " + entry.number());
        }
    }

    /** Counts the joins per token, and fails if a token admits more nodes than its use limit. */
    private void checkTokenUses(InternalCommand.JoinNode join, FabricState after) {
        TokenId id = join.token();
        if (id == null) {
            return;
        }
        int used = joinCounts.merge(id, 1, Integer::sum);
        Token token = after.tokens().get(id);
        if (token == null || (token.uses() > 0 && used > token.uses())) {
            throw new InvariantViolationException(
                    "token " + id + " exceeded its use limit with " + used + " joins: " + token);
        }
    }

    private static void checkUniqueAddresses(FabricState after) {
        Set<Address> addresses = new HashSet<>();
        for (Node node : after.nodes().values()) {
            for (Address address : node.addresses()) {
                check(addresses.add(address), "address " + address + " is assigned to two nodes");
            }
        }
    }

    void checkFinalState(SimulatedCluster cluster) {
        for (SimulatedRaftMember member : cluster.members()) {
            SimulatedProcess process = member.process();
            if (process != null
                    && !StateCodec.digest(process.replica.state()).equals(StateCodec.digest(latestState()))) {
                throw new InvariantViolationException(
                        "state digest of " + member.id() + " differs from the other members");
            }
        }
    }
}
