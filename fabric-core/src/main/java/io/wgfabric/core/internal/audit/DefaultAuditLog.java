package io.wgfabric.core.internal.audit;

import io.wgfabric.api.AuditEntry;
import io.wgfabric.api.AuditLogCursor;
import io.wgfabric.api.EventBatch;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.core.AuditLog;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.replica.RequestExecutor;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Reads the audit log from the replicated state. */
public final class DefaultAuditLog implements AuditLog {
    private final FabricStateReplica fabric;
    private final RequestExecutor requests;

    public DefaultAuditLog(FabricStateReplica fabric, RequestExecutor requests) {
        this.fabric = fabric;
        this.requests = requests;
    }

    @Override
    public CompletionStage<List<AuditEntry>> entries() {
        return requests.read(FabricStateView::audit);
    }

    @Override
    public CompletableFuture<EventBatch> changesAfter(AuditLogCursor cursor) {
        return fabric.changesAfter(Objects.requireNonNull(cursor, "cursor"));
    }

    @Override
    public CompletionStage<List<AuditEntry>> search(AuditLog.Query query) {
        Objects.requireNonNull(query, "query");
        return requests.read(view -> view.mergedAudit().filter(query::matches).toList());
    }
}
