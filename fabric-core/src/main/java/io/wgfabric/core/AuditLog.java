package io.wgfabric.core;

import io.wgfabric.api.AuditEntry;
import io.wgfabric.api.AuditLogCursor;
import io.wgfabric.api.EventBatch;
import io.wgfabric.api.UnavailableException;
import io.wgfabric.api.internal.ClusterLimits;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The record of who changed the cluster, and a feed of those changes. Thread-safe. */
public interface AuditLog {

    /**
     * Returns the last {@value ClusterLimits#MAX_AUDIT_ENTRIES} administrative changes and joins, oldest first. The
     * read is linearizable. {@link AuditVerifier} checks the hash chain of the entries.
     */
    CompletionStage<List<AuditEntry>> entries();

    /**
     * Returns the node and token events after a position in the log. Waits until there is a newer entry. One batch
     * spans at most 1,000 entries.
     *
     * <p>Cancel the future to stop waiting. It fails with {@link UnavailableException} when the fabric is closed.
     */
    CompletableFuture<EventBatch> changesAfter(AuditLogCursor cursor);
}
