package io.wgfabric.core.state;

import io.wgfabric.api.Rejection;
import io.wgfabric.api.Rejection.Reason;
import org.jspecify.annotations.Nullable;

/**
 * The result of a command handler, with the subject and detail for the audit log.
 *
 * @param rejection null if the command was accepted
 */
record HandlerResult(
        String subject, String detail, @Nullable Rejection rejection) {

    static HandlerResult accepted(Object subject, String detail) {
        return new HandlerResult(subject.toString(), detail, null);
    }

    static HandlerResult rejected(Object subject, Reason reason, String message) {
        return new HandlerResult(subject.toString(), "", new Rejection(reason, message));
    }
}
