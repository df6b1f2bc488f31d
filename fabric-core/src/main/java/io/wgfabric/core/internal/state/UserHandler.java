package io.wgfabric.core.internal.state;

import static io.wgfabric.core.internal.state.CommandHandlerResult.accepted;
import static io.wgfabric.core.internal.state.CommandHandlerResult.rejected;

import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.UserSyntax;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.internal.state.OperatorId;
import io.wgfabric.api.internal.state.ProviderAccount;
import io.wgfabric.api.internal.state.User;
import io.wgfabric.api.node.NodeOwner;
import io.wgfabric.api.security.AccessItem;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.Provenance;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.state.model.AccessInventory;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Handles the commands with which operators manage users, and attributes what users create to them. */
final class UserHandler {
    private UserHandler() {}

    /** Validates and stores a user, and updates the user's nodes. The subject of the result is the user's ID. */
    static CommandHandlerResult store(StateTransaction tx, User user) {
        if (!UserSyntax.isValidName(user.name())) {
            return rejected(
                    user.id(), Reason.INVALID, MessageCode.USER_NAME_INVALID, ClusterLimits.MAX_USER_NAME_LENGTH);
        }
        if (!areValidGroups(user.groups())) {
            return rejected(user.id(), Reason.INVALID, MessageCode.USER_GROUPS_INVALID, ClusterLimits.MAX_USER_GROUPS);
        }
        if (!tx.access.users().containsKey(user.id())
                && tx.access.users().size() >= ClusterLimits.MAX_USERS
                && !evictRemovedUser(tx)) {
            return rejected(user.id(), Reason.LIMIT_REACHED, MessageCode.USER_LIMIT_REACHED, ClusterLimits.MAX_USERS);
        }
        update(tx, user);
        return accepted(user.id());
    }

    static boolean areValidGroups(Set<String> groups) {
        return groups.size() <= ClusterLimits.MAX_USER_GROUPS && groups.stream().allMatch(UserSyntax::isValidGroup);
    }

    /** Stores a valid user, and updates the user's nodes. */
    static void update(StateTransaction tx, User user) {
        tx.access = tx.access.plus(user);
        tx.events.add(new Event.UserChanged(user.id()));
        NodeOwnerHandler.nodesOf(tx, user).forEach(node -> NodeOwnerHandler.updateAccess(tx, node.id()));
    }

    private static boolean evictRemovedUser(StateTransaction tx) {
        Optional<User> oldest = tx.access.users().values().stream()
                .filter(user -> user.removed() != null && user.isLocal())
                .min(Comparator.comparing(user -> Objects.requireNonNull(user.removed())));
        oldest.ifPresent(user -> tx.access = tx.access.minus(user));
        return oldest.isPresent();
    }

    /** Adds the owner to an audit message, so that a search for a person finds the entry. */
    static Message withOwner(Message message, @Nullable NodeOwner owner) {
        return owner == null ? message : MessageCode.WITH_OWNER.with(message, owner.name());
    }

    /** Finds the user that an operator has named, or creates a local one. The subject of the result is the user's ID. */
    static CommandHandlerResult resolveOwner(StateTransaction tx, String idOrName) {
        User known = tx.access.findUser(idOrName);
        String localId = User.idOf("", idOrName);
        User user = known != null ? known : tx.access.findUser(localId);
        if (user == null) {
            return store(tx, User.local(idOrName, tx.time));
        }
        CommandHandlerResult unapproved = NameGuard.validateUserName(user.id(), user, idOrName);
        if (unapproved != null) {
            return unapproved;
        }
        return user.removed() == null
                ? accepted(user.id())
                : rejected(user.id(), Reason.NOT_ALLOWED, MessageCode.USER_IS_REMOVED, user.name(), user.name());
    }

    /** Describes the current actor as a creator. */
    static Provenance provenanceOfActor(StateTransaction tx, @Nullable String description) {
        Actor actor = tx.actor;
        Operator operator = OperatorCredentialHandler.ofActor(tx);
        if (operator != null) {
            // Its creator has seen the credential's secret, so naming another owner does not end the creator's part.
            Provenance origin = Objects.requireNonNull(operator.provenance());
            List<String> users = Stream.concat(origin.users().stream(), Stream.ofNullable(operator.owner()))
                    .distinct()
                    .toList();
            return new Provenance(
                    actor.id(), operator.name(), users, origin.signedInUser(), tx.time, description, null);
        }
        User user = actor.user() == null ? null : tx.access.users().get(actor.id());
        if (user != null) {
            return new Provenance(actor.id(), user.name(), List.of(user.id()), user.id(), tx.time, description, null);
        }
        Node manager = NodeId.isValid(actor.id()) ? tx.nodes().get(new NodeId(actor.id())) : null;
        return new Provenance(
                actor.id(),
                manager == null ? actor.id() : manager.name().text(),
                List.of(),
                null,
                tx.time,
                description,
                null);
    }

    static CommandHandlerResult setGroups(StateTransaction tx, Command.SetUserGroups command) {
        return updateLocalUser(tx, command.user(), command.groups());
    }

    /** Rejects a provider's user, and replaces the groups of a local one unless they are null. */
    static CommandHandlerResult updateLocalUser(StateTransaction tx, String id, @Nullable SortedSet<String> groups) {
        return withUser(
                tx,
                id,
                user -> user.isLocal()
                        ? store(tx, groups == null ? user : user.withGroups(groups))
                        : rejected(id, Reason.INVALID, MessageCode.USER_NOT_LOCAL, user.name()));
    }

    static CommandHandlerResult rename(StateTransaction tx, Command.RenameUser command) {
        return withUser(tx, command.user(), user -> {
            if (!tx.access.userNames().getOrDefault(command.name(), user.id()).equals(user.id())) {
                return rejected(user.id(), Reason.NAME_TAKEN, MessageCode.USER_NAME_TAKEN, command.name());
            }
            return store(tx, user.withApprovedName(command.name()));
        });
    }

    static CommandHandlerResult suspend(StateTransaction tx, Command.SuspendUser command) {
        Message error = TokenHandler.validateGrant(null, command.reason());
        if (error != null) {
            return rejected(command.user(), Reason.INVALID, error);
        }
        return withPresentUser(tx, command.user(), user -> {
            ProviderAccount account = user.account();
            return store(
                    tx,
                    user.withSuspension(command.reason())
                            .withAccount(account == null ? null : account.withSignedOut(tx.revision)));
        });
    }

    static CommandHandlerResult resume(StateTransaction tx, Command.ResumeUser command) {
        return withPresentUser(tx, command.user(), user -> store(tx, user.withSuspension(null)));
    }

    private static CommandHandlerResult withPresentUser(
            StateTransaction tx, String id, Function<User, CommandHandlerResult> action) {
        return withUser(
                tx,
                id,
                user -> user.removed() == null
                        ? action.apply(user)
                        : rejected(id, Reason.NOT_ALLOWED, MessageCode.USER_IS_REMOVED, user.name(), user.name()));
    }

    static CommandHandlerResult restore(StateTransaction tx, Command.RestoreUser command) {
        return withUser(tx, command.user(), user -> store(tx, user.withRemoved(null)));
    }

    static CommandHandlerResult remove(StateTransaction tx, Command.RemoveUser command) {
        return withUser(tx, command.user(), user -> {
            List<AccessItem> items = AccessInventory.of(tx.original, user.id(), command.keepInfrastructure(), tx.time);
            items.stream()
                    .filter(item -> item.onRemoval() != AccessItem.Action.KEEP)
                    .forEach(item -> revoke(tx, user, item));
            ProviderAccount account =
                    user.isLocal() ? null : ProviderAccount.unknown(tx.time).withSignedOut(tx.revision);
            tx.access = tx.access.plus(
                    user.withAccount(account).withSuspension(null).withRemoved(tx.time));
            tx.events.add(new Event.UserChanged(user.id()));
            return accepted(
                    user.id(),
                    MessageCode.USER_REMOVED,
                    user.name(),
                    count(items, AccessItem.Action.REMOVE),
                    count(items, AccessItem.Action.QUARANTINE),
                    count(items, AccessItem.Action.KEEP));
        });
    }

    private static long count(List<AccessItem> items, AccessItem.Action action) {
        return items.stream().filter(item -> item.onRemoval() == action).count();
    }

    /** Has no step that can fail, because a revocation must not depend on one. */
    private static void revoke(StateTransaction tx, User user, AccessItem item) {
        switch (item.kind()) {
            case NODE -> {
                Node node = Objects.requireNonNull(tx.nodes().get(new NodeId(item.id())));
                if (item.owned()) {
                    NodeCommandHandler.delete(tx, node, MessageCode.OWNER_REMOVED.with(user.name()));
                } else {
                    NodeQuarantineHandler.applyQuarantine(
                            tx, node, MessageCode.CREATOR_REMOVED.with(user.name()), null);
                }
            }
            case TOKEN -> TokenHandler.markRevoked(tx, Objects.requireNonNull(tx.tokens.get(new TokenId(item.id()))));
            case CREDENTIAL -> OperatorCredentialHandler.delete(tx, new OperatorId(item.id()));
            case JOIN_RULE ->
                tx.access = tx.access.withJoinRules(tx.access.joinRules().stream()
                        .filter(stored -> !stored.rule().name().equals(item.id()))
                        .toList());
            case TAG -> NodeCommandHandler.removeTag(tx, new NodeId(item.id()), item.name());
        }
    }

    private static CommandHandlerResult withUser(
            StateTransaction tx, String id, Function<User, CommandHandlerResult> action) {
        User user = tx.access.users().get(id);
        return user == null ? notFound("users") : action.apply(user);
    }

    static CommandHandlerResult notFound(Object subject) {
        return rejected(subject, Reason.USER_UNKNOWN, MessageCode.USER_NOT_FOUND);
    }
}
