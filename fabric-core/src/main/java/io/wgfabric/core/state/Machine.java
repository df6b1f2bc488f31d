package io.wgfabric.core.state;

import io.wgfabric.api.Actor;
import io.wgfabric.api.AuditEntry;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Command;
import io.wgfabric.api.Limits;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.Revision;
import java.time.Instant;

/**
 * The machine is the one place where anything is decided: {@code (state, envelope) → (state, outcome)}, pure and total.
 * Every applied envelope but a repeat (and what finds the table of requests full) gives a new revision and one audit
 * entry, whether it was accepted or not.
 */
public final class Machine {

    private static final Rejection TOO_MANY = new Rejection(
            Reason.TOO_MANY_REQUESTS,
            "the cluster has too many requests to remember their answers; ask again in a minute");

    /** The result of applying one envelope to a state. */
    public record Result(State state, Outcome outcome) {}

    private Machine() {}

    /**
     * @param fingerprint SHA-256 of the envelope's actor and command as encoded, without time: what tells a repeat
     *     under the same request id from another command
     */
    public static Result apply(State state, Envelope envelope, Bytes fingerprint) {
        RequestTable.Answer known = state.requests().find(RequestTable.Asked.of(envelope));
        if (known != null) {
            return new Result(state, repeated(known, fingerprint, state.revision()));
        }
        boolean agreed = state.cluster() != null && state.cluster().level() >= Levels.AGREED_TIME;
        Instant running = envelope.running();
        // A proposer that does not say how long the cluster has run has not compared clocks either, so its own moves
        // nothing.
        Instant time = agreed && running == null ? state.time() : later(envelope.time(), state.time());
        Instant age = !agreed ? time : running == null ? state.running() : later(running, state.running());
        if (state.requests().isFull(age)) {
            // A repeat must get the first answer; without room to remember that, the command is refused.
            return new Result(state, new Outcome.Rejected(state.revision(), TOO_MANY));
        }
        Draft draft = new Draft(state, state.revision().next(), time, envelope.actor());
        Verdict verdict = Permissions.check(draft, envelope.actor(), envelope.command());
        if (verdict.rejection() == null) {
            verdict = CommandRegistry.decide(draft, envelope);
        }
        Rejection rejection = verdict.rejection();
        if (rejection != null) {
            // All that the rule had begun is dropped with the draft.
            draft = new Draft(state, draft.revision, time, envelope.actor());
        }
        Outcome outcome = rejection == null
                ? new Outcome.Accepted(draft.revision, draft.events)
                : new Outcome.Rejected(draft.revision, rejection);
        boolean fair = LevelRules.isAt(draft, Levels.FAIR);
        boolean routine = fair && isRoutine(envelope.actor(), envelope.command(), rejection != null);
        AuditChain grown = (routine ? state.routine() : state.audit())
                .append(
                        routine ? Limits.MAX_ROUTINE_AUDIT_ENTRIES : Limits.MAX_AUDIT_ENTRIES,
                        new AuditEntry(
                                0,
                                draft.revision,
                                draft.time,
                                envelope.actor(),
                                envelope.request(),
                                CommandRegistry.name(envelope.command()),
                                verdict.subject(),
                                rejection == null
                                        ? "accepted"
                                        : rejection.reason().slug(),
                                rejection == null ? verdict.detail() : rejection.message(),
                                fair ? envelope.manager() : null,
                                AuditChain.START));
        RequestTable requests = state.requests().plus(RequestTable.Asked.of(envelope), fingerprint, outcome, age);
        return new Result(
                draft.toState(
                        agreed ? requests.at(age) : requests,
                        routine ? state.audit() : grown,
                        routine ? grown : state.routine()),
                outcome);
    }

    /** Whether nobody decided this: a node did it to itself, or the fabric goes on with what was decided before. */
    private static boolean isRoutine(Actor actor, Command command, boolean refused) {
        if (command instanceof InternalCommand.BypassHub
                || command instanceof InternalCommand.MoveDevices
                || command instanceof InternalCommand.UseRouter) {
            return true;
        }
        boolean byNode = actor.kind() == Actor.Kind.PEER || actor.kind() == Actor.Kind.MANAGER;
        return command instanceof InternalCommand.UpdateNode
                || command instanceof InternalCommand.PublishKey
                || command instanceof InternalCommand.OfferRoutes
                || command instanceof InternalCommand.AdvanceRotation
                || command instanceof InternalCommand.RecordRefusal
                || (command instanceof Command.RotateNodeKey && byNode)
                || (actor.kind() == Actor.Kind.PEER && refused);
    }

    private static Instant later(Instant one, Instant other) {
        return one.isAfter(other) ? one : other;
    }

    private static Outcome repeated(RequestTable.Answer known, Bytes fingerprint, Revision revision) {
        if (known.fingerprint().equals(fingerprint)) {
            return known.outcome();
        }
        return new Outcome.Rejected(
                revision,
                new Rejection(
                        Reason.REQUEST_ID_REUSED,
                        "this request id was used for another request; use a new one for a new request"));
    }
}
