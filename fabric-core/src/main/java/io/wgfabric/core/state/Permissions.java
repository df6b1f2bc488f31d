package io.wgfabric.core.state;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Command;
import io.wgfabric.api.Event;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Operator;
import io.wgfabric.api.Operator.AccessLevel;
import io.wgfabric.api.OperatorId;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.Role;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides who may do what. That is checked against the replicated state inside the machine, so that a removed node's or
 * operator's command that was already on its way is refused too.
 *
 * <p>A node may change itself alone. A token may join. Operators and managers may change everything but what is for
 * admins (the keys, the pools, the operators); what is left to the fabric itself (bootstrapping, advancing a rotation)
 * nobody else may ask for, and for a recovery not even an application.
 *
 * <p>Nobody gets more by a command than he has: a manager has the keys of the cluster, so to let one in takes an admin,
 * or another manager. And a manager may make an admin: the only credential of one may have been on a disk that died.
 */
final class Permissions {

    /**
     * The subject of a command, and what it takes to ask for it.
     *
     * @param access the least access that an operator needs; managers have that of {@link AccessLevel#OPERATOR}
     * @param managers whether managers may ask for it whatever an operator needs
     */
    record Need(
            Object subject,
            @Nullable NodeId self,
            boolean operators,
            boolean tokens,
            AccessLevel access,
            boolean managers,
            boolean systemAlone) {
        Need(Object subject, @Nullable NodeId self, boolean operators, boolean tokens) {
            this(subject, self, operators, tokens, AccessLevel.OPERATOR, operators, false);
        }

        static Need system(Object subject) {
            return new Need(subject, null, false, false);
        }

        static Need operators(Object subject) {
            return new Need(subject, null, true, false);
        }

        static Need admins(Object subject) {
            return new Need(subject, null, true, false, AccessLevel.ADMIN, false, false);
        }

        static Need operatorsOrSelf(NodeId node) {
            return new Need(node, node, true, false);
        }

        static Need self(NodeId node) {
            return new Need(node, node, false, false);
        }

        Need orOfManagers() {
            return new Need(subject, self, operators, tokens, access, true, systemAlone);
        }

        Need ofAdmins() {
            return new Need(subject, self, operators, tokens, AccessLevel.ADMIN, managers, systemAlone);
        }
    }

    private Permissions() {}

    static Verdict check(Draft draft, Actor actor, Command command) {
        Need asked = CommandRegistry.need(command);
        boolean more = LevelRules.isAt(draft, Levels.FAIR) && letsManagerIn(draft, command);
        boolean lasting = command instanceof Command.CreateOperator && LevelRules.isAt(draft, Levels.LASTING);
        Need need = more ? asked.ofAdmins() : lasting ? asked.orOfManagers() : asked;
        boolean bootstrap = command instanceof InternalCommand.BootstrapCluster;
        if (draft.cluster == null && !bootstrap) {
            return Verdict.refused(
                    need.subject(), Reason.NOT_BOOTSTRAPPED, "there is no cluster yet: fabric server init");
        }
        if (isAllowed(draft, actor, need)) {
            Verdict tooLow = LevelRules.refusalOf(draft, need.subject(), command);
            return tooLow == null ? Verdict.accepted(need.subject(), "") : tooLow;
        }
        return Verdict.refused(
                need.subject(),
                Reason.NOT_ALLOWED,
                more
                        ? "only an admin lets managers in, since they have the keys of the cluster"
                        : "this credential may not do that; use one that may");
    }

    static Verdict recordRefusal(Draft draft, InternalCommand.RecordRefusal command) {
        draft.events.add(new Event.RefusalRecorded());
        return Verdict.accepted(
                command.subject(),
                "refused " + command.count() + " times: " + command.reason().slug());
    }

    private static boolean letsManagerIn(Draft draft, Command command) {
        if (command instanceof InternalCommand.CreateToken create) {
            return create.role() == Role.MGMT;
        }
        NodeId letIn = command instanceof Command.ApproveNode approve
                ? approve.node()
                : command instanceof Command.ReleaseNode release ? release.node() : null;
        Node node = letIn == null ? null : draft.nodes().get(letIn);
        return node != null && node.isManager();
    }

    private static boolean isAllowed(Draft draft, Actor actor, Need need) {
        return switch (actor.kind()) {
            case SYSTEM -> true;
            case APPLICATION -> !need.systemAlone();
            case OPERATOR -> need.operators() && isOperator(draft, actor.id(), need.access());
            case PERSON -> need.operators() && isPerson(draft, actor.id(), need.access());
            case MANAGER -> isSelf(actor, need) || (need.managers() && isActiveManager(draft, actor.id()));
            case PEER -> isSelf(actor, need);
            case TOKEN -> need.tokens();
        };
    }

    private static boolean isSelf(Actor actor, Need need) {
        return need.self() != null && need.self().text().equals(actor.id());
    }

    private static boolean isOperator(Draft draft, String id, AccessLevel least) {
        Operator operator = OperatorId.isValid(id) ? draft.operators.get(new OperatorId(id)) : null;
        return operator != null && operator.access().compareTo(least) >= 0;
    }

    /** The state knows no persons, so it believes the manager that has checked the provider's token. */
    private static boolean isPerson(Draft draft, String id, AccessLevel least) {
        return draft.cluster != null
                && draft.cluster.provider() != null
                && Stream.of(AccessLevel.values())
                        .anyMatch(access -> access.compareTo(least) >= 0 && id.startsWith(access.text() + ":"));
    }

    private static boolean isActiveManager(Draft draft, String id) {
        Node node = NodeId.isValid(id) ? draft.nodes().get(new NodeId(id)) : null;
        return node != null && node.isManager() && node.isActive();
    }
}
