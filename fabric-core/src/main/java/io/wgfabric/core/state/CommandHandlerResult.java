package io.wgfabric.core.state;

import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.common.Message;
import org.jspecify.annotations.Nullable;

/**
 * The result of a command handler. The subject and the message are hashed into the state, so neither can be reworded
 * without a new feature level; see {@link LegacyMessages}.
 *
 * @param message the audit detail if the command was accepted, otherwise the rejection message
 * @param reason null if the command was accepted
 */
record CommandHandlerResult(
        String subject, Message message, @Nullable Reason reason) {

    static CommandHandlerResult accepted(Object subject, Message detail) {
        return new CommandHandlerResult(subject.toString(), detail, null);
    }

    static CommandHandlerResult accepted(Object subject, String template, Object... arguments) {
        return accepted(subject, Message.of(template, arguments));
    }

    static CommandHandlerResult rejected(Object subject, Reason reason, Message message) {
        return new CommandHandlerResult(subject.toString(), message, reason);
    }

    static CommandHandlerResult rejected(Object subject, Reason reason, String template, Object... arguments) {
        return rejected(subject, reason, Message.of(template, arguments));
    }

    boolean isRejected() {
        return reason != null;
    }
}
