package io.wgfabric.api;

import io.wgfabric.api.internal.ClusterLimits;
import java.util.List;

/**
 * A batch of token and node events, as returned by {@code AuditLog.changesAfter}. Immutable.
 *
 * @param events the events in commit order; empty if no command in the batch affected a token or node
 * @param next the cursor to pass to the next call
 * @param missed whether events were lost because the cursor is more than {@value ClusterLimits#MAX_AUDIT_ENTRIES}
 *     entries old or predates a recovery, or because one command changed more objects than its audit entry can list. If
 *     so, {@code events} is empty: resynchronize from {@code Membership.list} and continue from {@code next}
 */
public record EventBatch(List<ChangeEvent> events, AuditLogCursor next, boolean missed) {
    public EventBatch {
        events = List.copyOf(events);
    }
}
