package io.wgfabric.core.internal.machine;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.CommandRejection;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.core.internal.audit.AuditCommands.RecordRejection;
import io.wgfabric.core.internal.audit.StateDiff;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.devices.DeviceCommands.MoveDevices;
import io.wgfabric.core.internal.devices.DeviceHandler;
import io.wgfabric.core.internal.identity.IdentityCommands.RecheckUsers;
import io.wgfabric.core.internal.identity.IdentityCommands.RecordCredentialUse;
import io.wgfabric.core.internal.identity.OperatorCredentialHandler;
import io.wgfabric.core.internal.keys.KeyCommands.AdvanceRotation;
import io.wgfabric.core.internal.keys.KeyCommands.PublishKey;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.nodes.NodeCommands.SetIpv6;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.routes.RouteCommands.ActivateRouter;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.BypassHub;
import io.wgfabric.core.internal.routes.TagRouteHandler;
import io.wgfabric.core.internal.services.ServiceCommands.SetNodeServices;
import io.wgfabric.core.internal.state.ApplyResult;
import io.wgfabric.core.internal.state.AuditLogHashChain;
import io.wgfabric.core.internal.state.CommandEnvelope;
import io.wgfabric.core.internal.state.CommandHandlerResult;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.core.internal.state.IdempotencyTable;
import io.wgfabric.core.internal.state.PermissionChecker;
import io.wgfabric.core.internal.state.StateTransaction;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's replicated state machine. It is a pure, total function from a state and a command envelope to a new
 * state and an outcome.
 *
 * <p>Every command, accepted or rejected, produces a new revision and one audit entry. The exceptions are commands
 * whose request ID is already stored and commands that find the idempotency table full.
 *
 * <p>Rejections, audit details and status causes are stored as {@link Message} codes, so rewording them does not change
 * the state.
 */
public final class FabricStateMachine {

    private FabricStateMachine() {}

    /**
     * Applies a command to a state. The fingerprint, a hash of the actor and command without timestamps, tells a retry
     * from a different command with the same request ID.
     */
    public static ApplyResult apply(FabricState state, CommandEnvelope envelope, Bytes fingerprint) {
        IdempotencyTable.StoredOutcome stored = state.requests().find(IdempotencyTable.RequestKey.of(envelope));
        if (stored != null) {
            return stored.fingerprint().equals(fingerprint)
                    ? new ApplyResult(state, stored.outcome())
                    : rejectWithoutRecording(state, ProblemType.REQUEST_ID_REUSED, MessageCode.REQUEST_ID_REUSED);
        }
        Instant time = later(envelope.time(), state.time());
        Instant uptime = later(envelope.uptime(), state.uptime());
        if (state.requests().isFull(uptime)) {
            // A retry must return the original outcome, so reject the command if its outcome cannot be stored.
            return rejectWithoutRecording(state, ProblemType.TOO_MANY_REQUESTS, MessageCode.TOO_MANY_REQUESTS);
        }
        StateTransaction tx = new StateTransaction(state, state.revision().next(), time, envelope.actor());
        CommandHandlerResult result = PermissionChecker.check(
                tx, envelope.actor(), envelope.command(), CommandRegistry.requirement(envelope.command()));
        if (!result.isRejected()) {
            result = CommandRegistry.handle(tx, envelope);
        }
        if (!result.isRejected()) {
            Message error = DeviceHandler.checkGatewayChange(state, tx, envelope.command());
            result = error == null
                    ? result
                    : CommandHandlerResult.rejected(result.subject(), ProblemType.INVALID, error);
        }
        Message message = result.message();
        CommandRejection rejection = result.reason() == null ? null : new CommandRejection(result.reason(), message);
        if (rejection != null) {
            // Roll back the handler's partial changes.
            tx = new StateTransaction(state, tx.revision, time, envelope.actor());
        } else {
            TagRouteHandler.reconcile(tx);
            OperatorCredentialHandler.recordUseByActor(tx);
        }
        CommandOutcome outcome = rejection == null
                ? new CommandOutcome.Accepted(tx.revision, tx.events)
                : new CommandOutcome.Rejected(tx.revision, rejection);
        boolean routine = isRoutine(tx, envelope.command(), rejection != null);
        var diff = new StateDiff(
                state, tx.toState(state.requests(), state.audit(), state.nodeAudit()), result.subject(), tx.events);
        Actor auditedActor = auditActor(envelope, rejection);
        AuditLogHashChain updatedChain = (routine ? state.nodeAudit() : state.audit())
                .append(
                        routine ? ClusterLimits.MAX_ROUTINE_AUDIT_ENTRIES : ClusterLimits.MAX_AUDIT_ENTRIES,
                        new AuditEntry(
                                0,
                                routine,
                                tx.revision,
                                tx.time,
                                auditedActor,
                                diff.actorName(auditedActor),
                                envelope.requestId(),
                                CommandRegistry.name(envelope.command()),
                                result.subject(),
                                diff.name(result.subject()),
                                auditOutcome(envelope.command(), rejection),
                                message,
                                diff.changes(),
                                diff.omittedValues(),
                                envelope.manager(),
                                AuditLogHashChain.INITIAL_HASH));
        IdempotencyTable requests =
                state.requests().plus(IdempotencyTable.RequestKey.of(envelope), fingerprint, outcome, uptime);
        return new ApplyResult(
                tx.toState(
                        requests, routine ? state.audit() : updatedChain, routine ? updatedChain : state.nodeAudit()),
                outcome);
    }

    /** A count of rejected requests is attributed to their sender. Only a manager's own count is trusted to name one. */
    private static Actor auditActor(CommandEnvelope envelope, @Nullable CommandRejection rejection) {
        return rejection == null && envelope.command() instanceof RecordRejection counted && counted.caller() != null
                ? counted.caller()
                : envelope.actor();
    }

    /** A count of rejected requests gets their outcome, because "accepted" would read as if they had succeeded. */
    private static String auditOutcome(Command command, @Nullable CommandRejection rejection) {
        if (rejection != null) {
            return rejection.reason().slug();
        }
        return command instanceof RecordRejection counted ? counted.reason().slug() : "accepted";
    }

    /** Returns whether a command belongs in the separate audit log for routine operations. */
    private static boolean isRoutine(StateTransaction tx, Command command, boolean rejected) {
        Actor actor = tx.actor;
        if (command instanceof BypassHub
                || command instanceof MoveDevices
                || command instanceof SetNodeServices
                || (command instanceof RecheckUsers && tx.events.isEmpty())
                || command instanceof RecordCredentialUse
                || command instanceof ActivateRouter) {
            return true;
        }
        boolean byNode = actor.kind() == Actor.Kind.PEER || actor.kind() == Actor.Kind.MANAGER;
        return command instanceof UpdateNode
                || command instanceof PublishKey
                || command instanceof AdvertiseRoutes
                || command instanceof SetIpv6
                || command instanceof AdvanceRotation
                || command instanceof RecordRejection
                || (command instanceof RotateNodeKey && byNode)
                || (rejected
                        && (actor.kind() == Actor.Kind.PEER
                                || (actor.user() != null && actor.user().role() == null)));
    }

    private static Instant later(Instant a, Instant b) {
        return a.isAfter(b) ? a : b;
    }

    private static ApplyResult rejectWithoutRecording(FabricState state, ProblemType reason, MessageCode code) {
        CommandRejection rejection = new CommandRejection(reason, code.with());
        return new ApplyResult(state, new CommandOutcome.Rejected(state.revision(), rejection));
    }
}
