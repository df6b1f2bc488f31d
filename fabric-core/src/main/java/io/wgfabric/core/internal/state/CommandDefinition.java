package io.wgfabric.core.internal.state;

import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.state.PermissionChecker.PermissionRequirement;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The log tag, required permission and handler of a command type.
 *
 * @param tag the name in the audit log and a version, such as {@code create-token/1}. A released tag never changes its
 *     meaning: a changed command gets a new tag, and the old one must remain readable
 */
public record CommandDefinition<C extends Command>(
        String tag, Class<C> type, Function<C, PermissionRequirement> requirement, Handler<C> handler) {
    /** Applies a command that passed the permission check. The changes of a rejected command are discarded. */
    public interface Handler<C> {
        CommandHandlerResult handle(StateTransaction tx, CommandEnvelope envelope, C command);
    }

    public static <C extends Command> CommandDefinition<C> define(
            String tag, Class<C> type, Function<C, PermissionRequirement> requirement, Handler<C> handler) {
        return new CommandDefinition<>(tag, type, requirement, handler);
    }

    public static <C extends Command> CommandDefinition<C> define(
            String tag,
            Class<C> type,
            Function<C, PermissionRequirement> requirement,
            BiFunction<StateTransaction, C, CommandHandlerResult> handler) {
        return define(tag, type, requirement, (tx, envelope, command) -> handler.apply(tx, command));
    }

    public PermissionRequirement requirementFor(Command command) {
        return requirement.apply(type.cast(command));
    }

    public CommandHandlerResult handle(StateTransaction tx, CommandEnvelope envelope) {
        return handler.handle(tx, envelope, type.cast(envelope.command()));
    }
}
