package io.wgfabric.api;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.security.Actor;
import java.time.Instant;

/**
 * An entry of the hash-chained audit log. It records who submitted a command, when, and with what outcome.
 *
 * @param number the position in the log, starting at 1
 * @param revision the revision at which the command was applied
 * @param time when the command was applied, in cluster time
 * @param actor the caller that submitted the command
 * @param requestId the command's idempotency key
 * @param action the command name, such as {@code create-token}
 * @param subject the object of the command, such as a node or token ID
 * @param outcome {@code accepted}, or the last segment of the rejection's problem type, such as {@code name-taken}
 * @param message what the command did or why it was rejected; never contains a secret
 * @param manager the Raft member ID of the manager that proposed the command
 * @param hash the SHA-256 of the previous entry's hash and this entry's other fields
 */
public record AuditEntry(
        long number,
        Revision revision,
        Instant time,
        Actor actor,
        RequestId requestId,
        String action,
        String subject,
        String outcome,
        Message message,
        String manager,
        Bytes hash) {
    /** Returns the message as text. */
    public String detail() {
        return message.toString();
    }
}
