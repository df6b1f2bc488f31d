package io.wgfabric.core.state;

import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.common.TemplatedMessage;
import org.jspecify.annotations.Nullable;

/**
 * The result of a command handler. The subject and the message are hashed into the state, so neither can be reworded
 * without a new feature level; see {@link LegacyMessageTemplates}.
 *
 * @param message the audit detail if the command was accepted, otherwise the rejection message
 * @param reason null if the command was accepted
 */
record CommandHandlerResult(
        String subject, TemplatedMessage message, @Nullable Reason reason) {

    static CommandHandlerResult accepted(Object subject, TemplatedMessage detail) {
        return new CommandHandlerResult(subject.toString(), detail, null);
    }

    static CommandHandlerResult accepted(Object subject, String template, Object... arguments) {
        return accepted(subject, TemplatedMessage.of(template, arguments));
    }

    static CommandHandlerResult rejected(Object subject, Reason reason, TemplatedMessage message) {
        return new CommandHandlerResult(subject.toString(), message, reason);
    }

    static CommandHandlerResult rejected(Object subject, Reason reason, String template, Object... arguments) {
        return rejected(subject, reason, TemplatedMessage.of(template, arguments));
    }

    boolean isRejected() {
        return reason != null;
    }
}
