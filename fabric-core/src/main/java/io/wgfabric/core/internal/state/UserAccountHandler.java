package io.wgfabric.core.internal.state;

import static io.wgfabric.core.internal.state.CommandHandlerResult.accepted;
import static io.wgfabric.core.internal.state.CommandHandlerResult.rejected;

import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.api.internal.state.JoinRule.StoredJoinRule;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.internal.state.ProviderAccount;
import io.wgfabric.api.internal.state.User;
import io.wgfabric.api.node.NodeOwner;
import io.wgfabric.api.node.TagGrant;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.Provenance;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.command.InternalCommand;
import io.wgfabric.core.internal.state.model.AccessTable;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePSet;

/**
 * Handles the commands that connect users with their accounts at the identity provider; see {@link ProviderAccount}.
 */
final class UserAccountHandler {
    private UserAccountHandler() {}

    /**
     * Records a sign-in. That of a known user is recorded even if it grants nothing, because it may have revoked the
     * stored refresh token. The caller decides whether to open a session.
     */
    static CommandHandlerResult signIn(StateTransaction tx, InternalCommand.SignInUser command) {
        Actor.User claimed = tx.actor.user();
        if (claimed == null) {
            return UserHandler.notFound(command.user());
        }
        if (!isValid(command.refreshToken())) {
            return rejected(claimed.id(), Reason.INVALID, MessageCode.REFRESH_TOKEN_INVALID);
        }
        User known = tx.access.users().get(claimed.id());
        User successor = known != null
                ? null
                : tx.access.users().values().stream()
                        .filter(each -> each.formerIds().contains(claimed.id()))
                        .findFirst()
                        .orElse(null);
        if (successor != null) {
            return rejected(successor.id(), Reason.NOT_ALLOWED, MessageCode.USER_ACCOUNT_REPLACED, successor.name());
        }
        User user = known != null ? known : newUser(tx, claimed, command.nameVerified());
        if (command.nameVerified() && user.name().equals(claimed.name())) {
            user = user.withApprovedName(user.name());
        }
        user = user.withGroups(command.groups())
                .withAccount(accountOf(tx, user).afterSignIn(tx.revision, tx.time, command.refreshToken()));
        Message problem = user.role(tx.provider()).isPresent() ? null : user.accessProblem(tx.provider());
        if (problem != null && (known == null || known.removed() != null)) {
            return rejected(user.id(), Reason.NOT_ALLOWED, problem);
        }
        CommandHandlerResult stored = UserHandler.store(tx, user);
        return problem == null || stored.isRejected() ? stored : accepted(user.id(), problem);
    }

    private static User newUser(StateTransaction tx, Actor.User claimed, boolean nameVerified) {
        String name = NameGuard.availableName(tx, claimed, nameVerified);
        return new User(
                claimed.id(),
                claimed.issuer(),
                claimed.subject(),
                name,
                false,
                TreePSet.empty(),
                tx.time,
                null,
                null,
                null,
                List.of());
    }

    private static ProviderAccount accountOf(StateTransaction tx, User user) {
        return Objects.requireNonNullElse(user.account(), ProviderAccount.unknown(tx.time));
    }

    private static boolean isValid(@Nullable Bytes refreshToken) {
        return refreshToken == null || SealingKeyHandler.haveValidLengths(List.of(refreshToken));
    }

    /** Emits an event only for a user whose access changes, which keeps all other checks in the routine audit log. */
    static CommandHandlerResult recheck(StateTransaction tx, InternalCommand.RecheckUsers command) {
        IdentityProvider provider = tx.provider();
        for (InternalCommand.UserCheck check : command.checks()) {
            User user = tx.access.users().get(check.user());
            ProviderAccount before = user == null || user.removed() != null ? null : user.account();
            if (provider == null
                    || user == null
                    || before == null
                    || !before.signInRevision().equals(check.signIn())) {
                continue;
            }
            ProviderAccount after = before.afterCheck(check.result(), tx.revision, tx.time, provider.maxUnconfirmed());
            if (check.refreshToken() != null && isValid(check.refreshToken())) {
                after = after.withRefreshToken(check.refreshToken());
            }
            SortedSet<String> groups = check.groups() == null || !UserHandler.areValidGroups(check.groups())
                    ? user.groups()
                    : check.groups();
            User checked = user.withAccount(after).withGroups(groups);
            if (groups.equals(user.groups())
                    && Objects.equals(user.accountProblem(provider), checked.accountProblem(provider))) {
                tx.access = tx.access.plus(checked);
            } else {
                UserHandler.update(tx, checked);
            }
        }
        return accepted("users", MessageCode.USERS_RECHECKED, command.checks().size());
    }

    /**
     * Called when the cluster continues from an earlier state, whose refresh tokens the provider may have replaced
     * since.
     */
    static void startGracePeriod(StateTransaction tx) {
        updateAccounts(
                tx,
                account -> account.isInGracePeriod()
                        ? account
                        : account.counting(ProviderAccount.State.RESTORED, tx.time));
    }

    /** Changes all accounts in a way that does not affect their nodes. */
    static void updateAccounts(StateTransaction tx, UnaryOperator<ProviderAccount> change) {
        for (User user : tx.access.users().values()) {
            if (user.account() != null) {
                tx.access = tx.access.plus(user.withAccount(change.apply(user.account())));
            }
        }
    }

    static CommandHandlerResult link(StateTransaction tx, Command.LinkUser command) {
        User user = tx.access.findUser(command.user());
        if (user == null) {
            return UserHandler.notFound("users");
        }
        CommandHandlerResult unapproved = NameGuard.validateUserName(user.id(), user, command.user());
        if (unapproved != null) {
            return unapproved;
        }
        if (!IdentityProvider.isValidIssuer(command.issuer()) || !Actor.User.isValidSubject(command.subject())) {
            return rejected(user.id(), Reason.INVALID, MessageCode.USER_IDENTITY_INVALID);
        }
        String newId = User.idOf(command.issuer(), command.subject());
        User target = newId.equals(user.id()) ? null : tx.access.users().get(newId);
        User linked =
                user.withIdentity(command.issuer(), command.subject(), target == null ? List.of() : target.formerIds());
        if (target == null) {
            linked = linked.withAccount(awaitingSignIn(tx, user));
        } else if (user.removed() != null || target.removed() != null) {
            String name = user.removed() != null ? user.name() : target.name();
            return rejected(user.id(), Reason.NOT_ALLOWED, MessageCode.USER_IS_REMOVED, name, name);
        } else {
            linked = linked.withAccount(accountOf(tx, target).withSignedOut(tx.revision))
                    .withGroups(target.groups())
                    .withSuspension(user.suspension() != null ? user.suspension() : target.suspension());
        }
        tx.access = tx.access.minus(user);
        replaceReferences(tx, user.id(), linked);
        tx.events.add(new Event.UserChanged(user.id()));
        UserHandler.update(tx, linked);
        return accepted(linked.id(), MessageCode.USER_LINKED, linked.name(), linked.subject(), linked.issuer());
    }

    /** The refresh token is deleted, because it must never be sent to another provider. */
    private static ProviderAccount awaitingSignIn(StateTransaction tx, User user) {
        ProviderAccount account = user.account();
        return account == null
                ? new ProviderAccount(ProviderAccount.State.LINKED, tx.time, null, null, tx.revision)
                : new ProviderAccount(account.state(), account.since(), account.lastConfirmed(), null, tx.revision)
                        .counting(ProviderAccount.State.LINKED, tx.time);
    }

    /** Scans the whole state. */
    private static void replaceReferences(StateTransaction tx, String oldId, User user) {
        UnaryOperator<Provenance> replace = provenance -> provenance.withUserReplaced(oldId, user.id());
        for (Node node : tx.nodes().values()) {
            NodeOwner owner = node.owner();
            Provenance provenance = node.enrollment().provenance();
            Node updated = node.withOrigin(
                    owner != null && owner.id().equals(oldId) ? user.toOwner(owner.expires()) : owner,
                    provenance == null ? null : replace.apply(provenance));
            if (!updated.equals(node)) {
                tx.updateNode(updated);
            }
        }
        tx.tokens
                .values()
                .forEach(token -> tx.tokens = tx.tokens.plus(token.id(), token.withUserReplaced(oldId, user.id())));
        for (Operator operator : tx.operators.values()) {
            tx.operators = tx.operators.plus(
                    operator.id(),
                    operator.withOwner(oldId.equals(operator.owner()) ? user.id() : operator.owner())
                            .withProvenance(replace.apply(Objects.requireNonNull(operator.provenance()))));
        }
        tx.access = new AccessTable(
                tx.access.users(),
                tx.access.userNames(),
                tx.access.joinRules().stream()
                        .map(stored -> new StoredJoinRule(stored.rule(), replace.apply(stored.provenance())))
                        .toList(),
                tx.access.tagGrants().stream()
                        .map(grant -> new TagGrant(
                                grant.node(), grant.tag(), grant.expires(), replace.apply(grant.provenance())))
                        .toList());
    }
}
