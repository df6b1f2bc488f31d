package io.wgfabric.core.internal.state;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.internal.MessageCode;
import org.jspecify.annotations.Nullable;

/**
 * The result of a command handler. The subject is hashed into the state, so it cannot be reworded without a new feature
 * level.
 *
 * @param message the audit detail if the command was accepted, otherwise the rejection message
 * @param reason null if the command was accepted
 */
public record CommandHandlerResult(
        String subject, Message message, @Nullable ProblemType reason) {

    /** Accepts a command whose changes need no further explanation in the audit log. */
    public static CommandHandlerResult accepted(Object subject) {
        return accepted(subject, MessageCode.EMPTY);
    }

    public static CommandHandlerResult accepted(Object subject, Message detail) {
        return new CommandHandlerResult(subject.toString(), detail, null);
    }

    public static CommandHandlerResult accepted(Object subject, MessageCode code, Object... arguments) {
        return accepted(subject, code.with(arguments));
    }

    public static CommandHandlerResult rejected(Object subject, ProblemType reason, Message message) {
        return new CommandHandlerResult(subject.toString(), message, reason);
    }

    public static CommandHandlerResult rejected(
            Object subject, ProblemType reason, MessageCode code, Object... arguments) {
        return rejected(subject, reason, code.with(arguments));
    }

    public boolean isRejected() {
        return reason != null;
    }
}
