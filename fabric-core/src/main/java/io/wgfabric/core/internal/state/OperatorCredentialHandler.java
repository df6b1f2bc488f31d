package io.wgfabric.core.internal.state;

import static io.wgfabric.core.internal.state.CommandHandlerResult.accepted;
import static io.wgfabric.core.internal.state.CommandHandlerResult.rejected;

import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.security.OperatorRole;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.Command.CreateOperator;
import io.wgfabric.core.internal.command.Command.RevokeOperator;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.state.InternalCommand.SetIdentityProviderWithSecret;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Handles the commands for operators (API credentials) and the identity provider. One admin must always remain. */
final class OperatorCredentialHandler {
    private OperatorCredentialHandler() {}

    static CommandHandlerResult create(StateTransaction tx, CreateOperator command) {
        Operator operator = command.operator();
        if (!operator.name().chars().allMatch(c -> c > ' ' && c < 0x7f)) {
            return rejected(
                    operator.id(), Reason.INVALID, MessageCode.OPERATOR_NAME_INVALID, ClusterLimits.MAX_TAG_LENGTH);
        }
        if (tx.operators.containsKey(operator.id())) {
            return rejected(operator.id(), Reason.OPERATOR_EXISTS, MessageCode.OPERATOR_ID_TAKEN);
        }
        if (tx.operators.values().stream().anyMatch(other -> other.name().equals(operator.name()))) {
            return rejected(operator.id(), Reason.OPERATOR_EXISTS, MessageCode.OPERATOR_NAME_TAKEN, operator.name());
        }
        if (tx.operators.size() >= ClusterLimits.MAX_OPERATORS) {
            return rejected(
                    operator.id(),
                    Reason.LIMIT_REACHED,
                    MessageCode.OPERATOR_LIMIT_REACHED,
                    ClusterLimits.MAX_OPERATORS);
        }
        tx.operators = tx.operators.plus(operator.id(), operator);
        tx.events.add(new Event.OperatorCreated(operator.id()));
        return acceptedFor(operator);
    }

    static CommandHandlerResult setProvider(StateTransaction tx, Command.SetIdentityProvider command) {
        IdentityProvider provider = command.provider();
        if (provider == null || provider.clientAuthMethod() == null) {
            removeClientSecret(tx);
        } else if (!provider.isSameClient(tx.requireCluster().provider())
                || SetIdentityProviderWithSecret.findSecret(tx.secrets).isEmpty()) {
            return rejected("identity-provider", Reason.INVALID, MessageCode.CLIENT_SECRET_MISSING);
        }
        return storeProvider(tx, provider);
    }

    static CommandHandlerResult setProviderWithSecret(StateTransaction tx, SetIdentityProviderWithSecret command) {
        if (command.sealingGeneration() != tx.sealing.generation()) {
            return rejected("identity-provider", Reason.SEALING_OUTDATED, MessageCode.SEALING_KEY_OUTDATED);
        }
        if (!SealingKeyHandler.haveValidLengths(List.of(command.secret()))) {
            return rejected("identity-provider", Reason.INVALID, MessageCode.CLIENT_SECRET_LENGTH_INVALID);
        }
        removeClientSecret(tx);
        tx.secrets = tx.secrets.plus(SetIdentityProviderWithSecret.secretName(command.secretId()), command.secret());
        return storeProvider(tx, command.provider());
    }

    private static void removeClientSecret(StateTransaction tx) {
        SetIdentityProviderWithSecret.findSecret(tx.secrets).ifPresent(name -> tx.secrets = tx.secrets.minus(name));
    }

    private static CommandHandlerResult storeProvider(StateTransaction tx, @Nullable IdentityProvider provider) {
        tx.cluster = tx.requireCluster().withProvider(provider);
        tx.events.add(new Event.IdentityProviderSet());
        return provider == null
                ? accepted("identity-provider", MessageCode.PROVIDER_REMOVED)
                : accepted("identity-provider", MessageCode.PROVIDER_SET, provider.issuer(), provider.roles());
    }

    static CommandHandlerResult revoke(StateTransaction tx, RevokeOperator command) {
        Operator operator = tx.operators.get(command.operator());
        if (operator == null) {
            return rejected(
                    command.operator(), Reason.OPERATOR_UNKNOWN, MessageCode.OPERATOR_NOT_FOUND, command.operator());
        }
        long admins = tx.operators.values().stream()
                .filter(other -> other.role() == OperatorRole.ADMIN)
                .count();
        if (operator.role() == OperatorRole.ADMIN && admins == 1) {
            return rejected(operator.id(), Reason.LAST_ADMIN, MessageCode.LAST_ADMIN, operator.name());
        }
        tx.operators = tx.operators.minus(operator.id());
        tx.events.add(new Event.OperatorRevoked(operator.id()));
        return acceptedFor(operator);
    }

    private static CommandHandlerResult acceptedFor(Operator operator) {
        String role = operator.role().text();
        return accepted(operator.id(), MessageCode.OPERATOR_NAME_AND_ROLE, operator.name(), role);
    }
}
