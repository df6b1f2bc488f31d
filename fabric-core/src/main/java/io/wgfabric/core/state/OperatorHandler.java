package io.wgfabric.core.state;

import io.wgfabric.api.Command;
import io.wgfabric.api.Command.CreateOperator;
import io.wgfabric.api.Command.RevokeOperator;
import io.wgfabric.api.Event;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.common.Limits;
import io.wgfabric.api.security.IdentityProvider;
import io.wgfabric.api.security.Operator;
import io.wgfabric.api.security.Operator.AccessLevel;
import java.util.Objects;

/**
 * Handles the commands for operators and the identity provider. The last admin cannot be revoked, so that the cluster
 * always remains manageable.
 */
final class OperatorHandler {
    private OperatorHandler() {}

    static HandlerResult create(StateTransaction tx, CreateOperator command) {
        Operator operator = command.operator();
        if (!operator.name().chars().allMatch(c -> c > ' ' && c < 0x7f)) {
            return HandlerResult.rejected(
                    operator.id(),
                    Reason.INVALID,
                    "an operator's name is 1 to " + Limits.MAX_TAG_LENGTH + " printable characters without spaces");
        }
        if (tx.operators.containsKey(operator.id())) {
            return HandlerResult.rejected(
                    operator.id(), Reason.OPERATOR_EXISTS, "this operator id exists; make another credential");
        }
        if (tx.operators.values().stream().anyMatch(other -> other.name().equals(operator.name()))) {
            return HandlerResult.rejected(
                    operator.id(),
                    Reason.OPERATOR_EXISTS,
                    "there is an operator " + operator.name() + "; choose another name, or revoke that one first");
        }
        if (tx.operators.size() >= Limits.MAX_OPERATORS) {
            return HandlerResult.rejected(
                    operator.id(),
                    Reason.LIMIT_REACHED,
                    "the cluster has " + Limits.MAX_OPERATORS + " operators, its limit; revoke one first");
        }
        tx.operators = tx.operators.plus(operator.id(), operator);
        tx.events.add(new Event.OperatorCreated(operator.id()));
        return HandlerResult.accepted(
                operator.id(),
                "name " + operator.name() + ", access " + operator.access().text());
    }

    static HandlerResult setProvider(StateTransaction tx, Command.SetIdentityProvider command) {
        IdentityProvider provider = command.provider();
        tx.cluster = Objects.requireNonNull(tx.cluster).withProvider(provider);
        tx.events.add(new Event.IdentityProviderSet());
        return HandlerResult.accepted(
                "sign-in", provider == null ? "no provider" : provider.issuer() + ", roles " + provider.roles());
    }

    static HandlerResult revoke(StateTransaction tx, RevokeOperator command) {
        Operator operator = tx.operators.get(command.operator());
        if (operator == null) {
            return HandlerResult.rejected(
                    command.operator(),
                    Reason.OPERATOR_UNKNOWN,
                    "no operator " + command.operator() + "; see 'fabric operator list'");
        }
        boolean lastAdmin = operator.access() == AccessLevel.ADMIN
                && tx.operators.values().stream()
                                .filter(other -> other.access() == AccessLevel.ADMIN)
                                .count()
                        == 1;
        if (lastAdmin) {
            return HandlerResult.rejected(
                    operator.id(),
                    Reason.LAST_ADMIN,
                    operator.name() + " is the last admin; create another one first:"
                            + " fabric operator create NAME --role admin");
        }
        tx.operators = tx.operators.minus(operator.id());
        tx.events.add(new Event.OperatorRevoked(operator.id()));
        return HandlerResult.accepted(
                operator.id(),
                "name " + operator.name() + ", access " + operator.access().text());
    }
}
