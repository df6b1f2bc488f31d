package io.wgfabric.core.internal.audit;

import static io.wgfabric.core.internal.state.CommandDefinition.define;
import static io.wgfabric.core.internal.state.CommandHandlerResult.accepted;
import static io.wgfabric.core.internal.state.PermissionRequirement.system;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.state.AuditClass;
import io.wgfabric.core.internal.state.AuditClass.Effect;
import io.wgfabric.core.internal.state.CommandDefinition;
import io.wgfabric.core.internal.state.CommandHandlerResult;
import io.wgfabric.core.internal.state.StateTransaction;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The commands for the audit log. */
public final class AuditCommands {
    public static final List<CommandDefinition<?>> DEFINITIONS =
            List.of(define("record-rejection/1", RecordRejection.class)
                    .permission(c -> system(c.subject()))
                    .noTags()
                    .tenantOfSubject()
                    .noPrecondition()
                    // The entry names the senders and their outcome, because "accepted" would read as a success.
                    .audit(new AuditClass<RecordRejection>(
                            (_, _) -> true,
                            Effect.CHANGES_SUBJECT,
                            RecordRejection::caller,
                            c -> c.reason().slug()))
                    .handler(AuditCommands::recordRejection));

    private AuditCommands() {}

    private static CommandHandlerResult recordRejection(StateTransaction tx, RecordRejection command) {
        tx.events.add(new Event.RejectionRecorded());
        return accepted(command.subject(), MessageCode.REQUESTS_REJECTED, command.count());
    }

    /**
     * Adds an audit entry for rejected API requests. It covers requests that never reached the Raft log.
     *
     * @param subject what was requested
     * @param count the number of rejections since the last entry; they are aggregated so that an attacker cannot flood
     *     the log
     * @param caller the identity that the sender has proved, which becomes the entry's actor; null if it proved none
     */
    public record RecordRejection(
            String subject,
            ProblemType reason,
            int count,
            @Nullable Actor caller) implements Command {
        public RecordRejection {
            Objects.requireNonNull(subject);
            Objects.requireNonNull(reason);
        }

        /** Counts the requests of unknown senders. */
        public RecordRejection(String subject, ProblemType reason, int count) {
            this(subject, reason, count, null);
        }
    }
}
