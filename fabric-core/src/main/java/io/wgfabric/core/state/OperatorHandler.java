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

    static CommandHandlerResult create(StateTransaction tx, CreateOperator command) {
        Operator operator = command.operator();
        if (!operator.name().chars().allMatch(c -> c > ' ' && c < 0x7f)) {
            return CommandHandlerResult.rejected(
                    operator.id(),
                    Reason.INVALID,
                    "an operator name must be 1 to %s printable characters without spaces",
                    Limits.MAX_TAG_LENGTH);
        }
        if (tx.operators.containsKey(operator.id())) {
            return CommandHandlerResult.rejected(
                    operator.id(),
                    Reason.OPERATOR_EXISTS,
                    "this operator ID already exists; generate a new credential");
        }
        if (tx.operators.values().stream().anyMatch(other -> other.name().equals(operator.name()))) {
            return CommandHandlerResult.rejected(
                    operator.id(),
                    Reason.OPERATOR_EXISTS,
                    "operator %s already exists; choose another name, or revoke that operator first",
                    operator.name());
        }
        if (tx.operators.size() >= Limits.MAX_OPERATORS) {
            return CommandHandlerResult.rejected(
                    operator.id(),
                    Reason.LIMIT_REACHED,
                    "the cluster has reached its limit of %s operators; revoke one first",
                    Limits.MAX_OPERATORS);
        }
        tx.operators = tx.operators.plus(operator.id(), operator);
        tx.events.add(new Event.OperatorCreated(operator.id()));
        return CommandHandlerResult.accepted(
                operator.id(),
                "name %s, role %s",
                operator.name(),
                operator.access().text());
    }

    static CommandHandlerResult setProvider(StateTransaction tx, Command.SetIdentityProvider command) {
        IdentityProvider provider = command.provider();
        tx.cluster = Objects.requireNonNull(tx.cluster).withProvider(provider);
        tx.events.add(new Event.IdentityProviderSet());
        return provider == null
                ? CommandHandlerResult.accepted("sign-in", "no provider")
                : CommandHandlerResult.accepted("sign-in", "%s, roles %s", provider.issuer(), provider.roles());
    }

    static CommandHandlerResult revoke(StateTransaction tx, RevokeOperator command) {
        Operator operator = tx.operators.get(command.operator());
        if (operator == null) {
            return CommandHandlerResult.rejected(
                    command.operator(),
                    Reason.OPERATOR_UNKNOWN,
                    "operator %s not found; see 'fabric operator list'",
                    command.operator());
        }
        boolean lastAdmin = operator.access() == AccessLevel.ADMIN
                && tx.operators.values().stream()
                                .filter(other -> other.access() == AccessLevel.ADMIN)
                                .count()
                        == 1;
        if (lastAdmin) {
            return CommandHandlerResult.rejected(
                    operator.id(),
                    Reason.LAST_ADMIN,
                    "%s is the last admin; create another one first: fabric operator create NAME --role admin",
                    operator.name());
        }
        tx.operators = tx.operators.minus(operator.id());
        tx.events.add(new Event.OperatorRevoked(operator.id()));
        return CommandHandlerResult.accepted(
                operator.id(),
                "name %s, role %s",
                operator.name(),
                operator.access().text());
    }
}
