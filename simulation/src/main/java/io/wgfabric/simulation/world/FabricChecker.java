package io.wgfabric.simulation.world;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Address;
import io.wgfabric.api.AuditEntry;
import io.wgfabric.api.Command;
import io.wgfabric.api.Node;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Token;
import io.wgfabric.api.TokenId;
import io.wgfabric.core.codec.StateCodec;
import io.wgfabric.core.state.AuditChain;
import io.wgfabric.core.state.CommandEnvelope;
import io.wgfabric.core.state.FabricState;
import io.wgfabric.core.state.FabricStateMachine;
import io.wgfabric.core.state.InternalCommand;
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
 * Checks what must be true of a fabric, whatever happens to its members: one state for each revision, each request
 * applied once and answered the same, no address twice, no token used too often, an audit chain that verifies.
 */
final class FabricChecker {
    /** The number of commands between two comparisons of whole states; in between their audit chains are compared. */
    private static final int COMPARE_EVERY = 8;

    private record Asked(Actor.Kind kind, String actor, RequestId request) {}

    /** An outcome and its bytes, made once. */
    @SuppressWarnings("ArrayRecordComponent") // shared bytes, never compared
    private record Answer(Outcome outcome, byte[] encoded) {}

    /** The shortest time of a token or quarantine that may not end in a world, which lasts for seconds. */
    private static final Duration LONG = Duration.ofHours(1);

    private final InstantSource truth;
    private final BooleanSupplier single;
    private final List<FabricState> history = new ArrayList<>(List.of(FabricState.empty()));
    private final Map<Long, Answer> byIndex = new HashMap<>();
    private final Map<Asked, Outcome> answers = new HashMap<>();
    private final Map<TokenId, Integer> joins = new HashMap<>();
    private final Set<TokenId> longTokens = new HashSet<>();

    /**
     * @param truth the correct time, which a member need not have
     * @param single whether there was only one voter at any time: then its clock decided, however wrong
     */
    FabricChecker(InstantSource truth, BooleanSupplier single) {
        this.truth = truth;
        this.single = single;
    }

    /** Returns the newest state that any member has. */
    FabricState newest() {
        return history.get(history.size() - 1);
    }

    FabricState at(long revision) {
        return history.get((int) revision);
    }

    @Nullable Outcome answerTo(Actor actor, RequestId request) {
        return answers.get(new Asked(actor.kind(), actor.id(), request));
    }

    /**
     * Checks a command that a member applied, and returns the answer. The first member that applies it sets the result
     * that the others must get.
     */
    byte[] applied(long index, CommandEnvelope envelope, FabricState before, FabricStateMachine.ApplyResult result) {
        Answer known = byIndex.get(index);
        if (known == null) {
            appliedFirst(envelope, before, result);
            known = new Answer(result.outcome(), StateCodec.encode(result.outcome()));
            byIndex.put(index, known);
        } else if (!known.outcome().equals(result.outcome())) {
            throw new Violation("two members answer entry " + index + " differently");
        }
        if (index % COMPARE_EVERY == 0) {
            same("a member", result.state());
        }
        return known.encoded();
    }

    void restored(String member, FabricState state) {
        same(member, state);
    }

    private void same(String member, FabricState state) {
        long revision = state.revision().number();
        if (revision >= history.size() || !at(revision).equals(state)) {
            throw new Violation(member + " has a state of revision " + revision + " that nobody else has");
        }
    }

    private void appliedFirst(CommandEnvelope envelope, FabricState before, FabricStateMachine.ApplyResult result) {
        Asked asked = new Asked(envelope.actor().kind(), envelope.actor().id(), envelope.request());
        Outcome first = answers.putIfAbsent(asked, result.outcome());
        if (first != null) {
            if (!result.state().equals(before) || !first.equals(result.outcome())) {
                throw new Violation("request " + envelope.request() + " was applied twice");
            }
            return;
        }
        FabricState after = result.state();
        if (after.revision().number() != history.size()) {
            throw new Violation("revision " + after.revision() + " does not follow " + newest().revision());
        }
        history.add(after);
        audits(before, after);
        isOnTime(envelope.command(), result);
        if (result.outcome() instanceof Outcome.Accepted
                && envelope.command() instanceof InternalCommand.JoinNode join) {
            countsUse(join, after);
            givesAddressesOnce(after);
        }
    }

    /** Checks that one wrong clock neither sets the state's time ahead nor ends a token or a quarantine early. */
    private void isOnTime(Command command, FabricStateMachine.ApplyResult result) {
        if (single.getAsBoolean()) {
            return;
        }
        Instant now = truth.instant();
        Instant time = result.state().time();
        Violation.unless(!time.isAfter(now), "the state's time is " + time + ", but it is " + now);
        if (!(result.outcome() instanceof Outcome.Accepted)) {
            boolean expired = command instanceof InternalCommand.JoinNode join
                    && result.outcome() instanceof Outcome.Rejected rejected
                    && rejected.rejection().reason() == Rejection.Reason.TOKEN_EXPIRED
                    && longTokens.contains(join.token());
            Violation.unless(!expired, "a token expired within seconds that is good for hours: " + command);
        } else if (command instanceof InternalCommand.CreateToken create
                && create.ttl().compareTo(LONG) >= 0) {
            longTokens.add(create.token());
        } else {
            Violation.unless(
                    !(command instanceof InternalCommand.EndQuarantine), "a quarantine of hours ended: " + command);
        }
    }

    private static void audits(FabricState before, FabricState after) {
        boolean routine = after.routineAudit().count() > before.routineAudit().count();
        AuditChain known = routine ? before.routineAudit() : before.audit();
        AuditChain grown = routine ? after.routineAudit() : after.audit();
        AuditEntry entry = grown.entries().lastEntry().getValue();
        if (grown.count() != known.count() + 1
                || after.audit().count() + after.routineAudit().count()
                        != before.audit().count() + before.routineAudit().count() + 1
                || !AuditChain.verify(known.lastHash(), entry)
                || !entry.hash().equals(grown.lastHash())) {
            throw new Violation("the audit chain breaks at entry " + entry.number());
        }
    }

    /** Checks that a token is not used too often, by a count that does not rely on the state's own. */
    private void countsUse(InternalCommand.JoinNode join, FabricState after) {
        TokenId id = join.token();
        if (id == null) {
            return;
        }
        int used = joins.merge(id, 1, Integer::sum);
        Token token = after.tokens().get(id);
        if (token == null || (token.uses() > 0 && used > token.uses())) {
            throw new Violation("token " + id + " admitted " + used + " nodes: " + token);
        }
    }

    private static void givesAddressesOnce(FabricState after) {
        Set<Address> seen = new HashSet<>();
        for (Node node : after.nodes().values()) {
            for (Address address : node.addresses()) {
                Violation.unless(seen.add(address), "two nodes have the address " + address);
            }
        }
    }

    /** Compares the digests of the whole states at the end, as operators do. */
    void finish(World world) {
        for (SimulatedMember member : world.members()) {
            SimulatedProcess process = member.process();
            if (process != null && !StateCodec.digest(process.replica().state()).equals(StateCodec.digest(newest()))) {
                throw new Violation(member.id() + " has another digest than the others");
            }
        }
    }
}
