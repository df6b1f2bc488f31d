package io.wgfabric.api.internal;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Message;

/**
 * The reason for which a command was rejected. A rejected command changes nothing except the audit log.
 *
 * @param detail one line that describes the problem and how to fix it
 */
public record CommandRejection(ProblemType reason, Message detail) {
    /** Creates a rejection that is decided outside the state machine, and therefore not stored. */
    public CommandRejection(ProblemType reason, String message) {
        this(reason, Message.text(message));
    }

    /** Returns the detail as text. */
    public String message() {
        return detail.toString();
    }
}
