package io.wgfabric.core.internal.state;

import static io.wgfabric.core.internal.state.CommandHandlerResult.accepted;
import static io.wgfabric.core.internal.state.CommandHandlerResult.rejected;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.internal.state.Token;
import io.wgfabric.api.internal.state.User;
import io.wgfabric.core.internal.audit.AuditCommands.RecordRejection;
import io.wgfabric.core.internal.cluster.ClusterCommands.BootstrapCluster;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.identity.IdentityCommands.EnrollNode;
import io.wgfabric.core.internal.identity.IdentityCommands.OpenSession;
import io.wgfabric.core.internal.identity.IdentityCommands.RenewSignIn;
import io.wgfabric.core.internal.identity.IdentityCommands.SignInUser;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.managers.FeatureLevelUpgradeHandler;
import io.wgfabric.core.internal.nodes.NodeCommands.ApproveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.GrantTag;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.ReleaseNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.TagNode;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import io.wgfabric.core.internal.tokens.TokenCommands.RevokeToken;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether a caller, such as an operator or a node, is permitted to submit a command. The check runs inside the
 * state machine, so an in-flight command from a node or operator that has just been removed is also rejected.
 *
 * <p>A node can change only itself, a user without a role only their own nodes, and a token holder can only
 * join. Operators and managers can change everything
 * except keys, pools and operators, which require an admin. Internal steps, such as bootstrap and advancing a rotation,
 * are reserved for the system actor and the embedding application; recovery is reserved for the system actor.
 *
 * <p>Commands cannot escalate privileges: a manager holds the cluster's keys, so admitting one requires an admin or
 * another manager. A manager can create an admin, in case the only admin credential was lost with a failed disk.
 */
public final class PermissionChecker {

    /**
     * Describes which callers may submit a command. Also names the command's target.
     *
     * @param role the minimum role of an operator; managers have {@link OperatorRole#OPERATOR}
     * @param managers whether managers are allowed regardless of {@code role}
     */
    public record PermissionRequirement(
            Object subject,
            @Nullable NodeId self,
            boolean operators,
            boolean tokens,
            OperatorRole role,
            boolean managers,
            boolean systemOnly) {
        public PermissionRequirement(Object subject, @Nullable NodeId self, boolean operators, boolean tokens) {
            this(subject, self, operators, tokens, OperatorRole.OPERATOR, operators, false);
        }

        public static PermissionRequirement system(Object subject) {
            return new PermissionRequirement(subject, null, false, false);
        }

        public static PermissionRequirement operators(Object subject) {
            return new PermissionRequirement(subject, null, true, false);
        }

        /** For a command that only records a request, which the REST API has authorized. */
        public static PermissionRequirement anyRole(Object subject) {
            return new PermissionRequirement(subject, null, true, false, OperatorRole.BACKUP, true, false);
        }

        public static PermissionRequirement admins(Object subject) {
            return new PermissionRequirement(subject, null, true, false, OperatorRole.ADMIN, false, false);
        }

        public static PermissionRequirement operatorsOrSelf(NodeId node) {
            return new PermissionRequirement(node, node, true, false);
        }

        public static PermissionRequirement self(NodeId node) {
            return new PermissionRequirement(node, node, false, false);
        }

        public PermissionRequirement allowingManagers() {
            return new PermissionRequirement(subject, self, operators, tokens, role, true, systemOnly);
        }

        PermissionRequirement requiringAdmin() {
            return new PermissionRequirement(
                    subject, self, operators, tokens, OperatorRole.ADMIN, managers, systemOnly);
        }
    }

    private PermissionChecker() {}

    public static CommandHandlerResult check(
            StateTransaction tx, Actor actor, Command command, PermissionRequirement baseRequirement) {
        PermissionRequirement requirement =
                admitsManager(tx, command) ? baseRequirement.requiringAdmin() : baseRequirement;
        boolean bootstrap = command instanceof BootstrapCluster;
        if (tx.cluster == null && !bootstrap) {
            return rejected(requirement.subject(), ProblemType.NOT_BOOTSTRAPPED, MessageCode.CLUSTER_MISSING);
        }
        Operator credential = tx.actorCredential();
        if (credential != null
                && credential.tags() != null
                && !staysWithinTags(tx, command, requirement.subject(), credential.tags())) {
            return rejected(
                    requirement.subject(),
                    ProblemType.NOT_ALLOWED,
                    MessageCode.CREDENTIAL_LIMITED_TO_TAGS,
                    credential.tags());
        }
        if (isAllowed(tx, actor, requirement) || isSelfService(tx, actor, command)) {
            CommandHandlerResult levelRejection =
                    FeatureLevelUpgradeHandler.validate(tx, requirement.subject(), command);
            return levelRejection == null ? accepted(requirement.subject()) : levelRejection;
        }
        MessageCode code = admitsManager(tx, command) ? MessageCode.MANAGER_NEEDS_ADMIN : MessageCode.PERMISSION_DENIED;
        return rejected(requirement.subject(), ProblemType.NOT_ALLOWED, code);
    }

    /** Returns whether a user manages their own nodes, which needs no role. */
    private static boolean isSelfService(StateTransaction tx, Actor actor, Command command) {
        if (actor.kind() != Actor.Kind.USER) {
            return false;
        }
        Node removed = command instanceof RemoveNode remove ? tx.nodes().get(remove.node()) : null;
        User user = tx.access.users().get(actor.id());
        return (removed != null
                        && removed.isOwnedBy(actor.id())
                        && user != null
                        && user.accountProblem(tx.provider()) == null)
                || command instanceof SignInUser
                || command instanceof EnrollNode
                || command instanceof RenewSignIn;
    }

    /** Names, addresses, routes, owners and tenants grant access too, so a credential for tags cannot assign them. */
    private static boolean staysWithinTags(StateTransaction tx, Command command, Object subject, Set<String> allowed) {
        Predicate<Set<String>> isWithin = tags -> !tags.isEmpty() && allowed.containsAll(tags);
        if (command instanceof OpenSession) {
            return true;
        }
        if (command instanceof CreateToken create) {
            return isWithin.test(create.tags())
                    && create.name() == null
                    && create.address() == null
                    && create.owner() == null
                    && create.tenant() == null;
        }
        if (command instanceof RevokeToken revoke) {
            Token token = tx.tokens.get(revoke.token());
            return token != null && token.tenant() == null && isWithin.test(token.tags()) && !revoke.cascade();
        }
        Node node = subject instanceof NodeId id ? tx.nodes().get(id) : null;
        if (node == null
                || node.isManager()
                || node.owner() != null
                || node.tenant() != null
                || !isWithin.test(node.tags())
                || node.tags().stream()
                        .allMatch(tag -> tx.access.findGrant(node.id(), tag).isPresent())) {
            return false;
        }
        return command instanceof RemoveNode
                || command instanceof QuarantineNode
                || command instanceof ReleaseNode
                || command instanceof RotateNodeKey
                || (command instanceof TagNode tag && isWithin.test(tag.tags()))
                || (command instanceof GrantTag grant && allowed.contains(grant.tag()));
    }

    /** Returns whether the actor of the current command has the rights of an operator. */
    public static boolean isOperator(StateTransaction tx) {
        return isAllowed(tx, tx.actor, PermissionRequirement.operators(""));
    }

    /** Returns whether the actor of the current command has the rights of an admin. */
    public static boolean isAdmin(StateTransaction tx) {
        return isAllowed(tx, tx.actor, PermissionRequirement.admins(""));
    }

    public static CommandHandlerResult recordRejection(StateTransaction tx, RecordRejection command) {
        tx.events.add(new Event.RejectionRecorded());
        return accepted(command.subject(), MessageCode.REQUESTS_REJECTED, command.count());
    }

    private static boolean admitsManager(StateTransaction tx, Command command) {
        if (command instanceof CreateToken create) {
            return create.role() == NodeRole.MGMT;
        }
        NodeId admittedId = command instanceof ApproveNode approve
                ? approve.node()
                : command instanceof ReleaseNode release ? release.node() : null;
        Node node = admittedId == null ? null : tx.nodes().get(admittedId);
        return node != null && node.isManager();
    }

    private static boolean isAllowed(StateTransaction tx, Actor actor, PermissionRequirement requirement) {
        return switch (actor.kind()) {
            case SYSTEM -> true;
            case APPLICATION -> !requirement.systemOnly();
            case OPERATOR -> requirement.operators() && isOperator(tx, actor.id(), requirement.role());
            case USER -> requirement.operators() && isUser(tx, actor.user(), requirement.role());
            case MANAGER -> isSelf(actor, requirement) || (requirement.managers() && isActiveManager(tx, actor.id()));
            case PEER -> isSelf(actor, requirement);
            case TOKEN -> requirement.tokens();
        };
    }

    private static boolean isSelf(Actor actor, PermissionRequirement requirement) {
        return requirement.self() != null && requirement.self().text().equals(actor.id());
    }

    private static boolean isOperator(StateTransaction tx, String id, OperatorRole minAccess) {
        Operator operator = OperatorId.isValid(id) ? tx.operators.get(new OperatorId(id)) : null;
        return operator != null
                && operator.isValidAt(tx.time)
                && tx.access.credentialProblem(operator, tx.provider()) == null
                && operator.role().compareTo(minAccess) >= 0;
    }

    /** The actor's own role counts too, because a session for the user's own nodes has none. */
    private static boolean isUser(StateTransaction tx, Actor.@Nullable User claimed, OperatorRole minAccess) {
        User user = claimed == null || claimed.role() == null
                ? null
                : tx.access.users().get(claimed.id());
        return user != null && user.hasRole(tx.provider(), minAccess);
    }

    private static boolean isActiveManager(StateTransaction tx, String id) {
        Node node = NodeId.isValid(id) ? tx.nodes().get(new NodeId(id)) : null;
        return node != null && node.isManager() && node.isActive();
    }
}
