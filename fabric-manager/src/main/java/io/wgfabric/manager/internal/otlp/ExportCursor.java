package io.wgfabric.manager.internal.otlp;

import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.manager.internal.flows.FlowCursor;
import java.util.List;
import java.util.Objects;

/**
 * The position up to which a collector has acknowledged the logs. It means the same on every manager.
 *
 * @param audit the number of the last exported entry of the main audit log
 * @param nodeAudit the same for the node log
 */
record ExportCursor(long epoch, long audit, long nodeAudit, FlowCursor flows) {
    static final ExportCursor START = new ExportCursor(0, 0, 0, FlowCursor.START);

    ExportCursor {
        Objects.requireNonNull(flows);
    }

    /** Returns the earliest position that covers both, in this epoch. */
    ExportCursor merge(ExportCursor other) {
        return new ExportCursor(
                epoch, Math.max(audit, other.audit), Math.max(nodeAudit, other.nodeAudit), flows.merge(other.flows));
    }

    /** Ensures that no future audit entry is skipped. A new epoch may reuse entry numbers, so it starts over. */
    ExportCursor limitTo(FabricStateView view) {
        long current = view.stateVersion().epoch();
        return current == epoch
                ? new ExportCursor(
                        epoch, Math.min(audit, last(view.audit())), Math.min(nodeAudit, last(view.nodeAudit())), flows)
                : new ExportCursor(current, 0, 0, flows);
    }

    private static long last(List<AuditEntry> entries) {
        return entries.isEmpty() ? 0 : entries.get(entries.size() - 1).number();
    }
}
