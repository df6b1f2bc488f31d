package io.wgfabric.api.audit;

import io.wgfabric.api.Watch;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.ClusterLimits;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the record of who changed the cluster, and follows those changes. The log keeps the last {@value
 * ClusterLimits#MAX_AUDIT_ENTRIES} entries. See {@code Fabric} for the conventions. Thread-safe.
 */
public interface AuditApi {
    /** Passes the token and node events from now on to a listener, in the order of their commits. */
    Watch watch(Watch.Listener<? super EventBatch> listener);

    /**
     * Like {@link #watch(Watch.Listener)}, but resumes after a position, for example when your application restarts.
     *
     * @param cursor the {@link EventBatch#cursor} of the last batch that you have handled, or {@link EventBatch#START}
     */
    Watch watch(String cursor, Watch.Listener<? super EventBatch> listener);

    /** Returns all entries that match a query, newest first. */
    List<AuditEntryInfo> search(AuditQuery query);

    /**
     * Returns one page of the entries that match a query, newest first.
     *
     * @param before the {@code next} value of the previous page; null for the first page
     * @param limit from 1 to 1,000
     */
    AuditSearch search(AuditQuery query, @Nullable Long before, int limit);

    /**
     * Returns consecutive entries, oldest first, with the hashes that chain them.
     *
     * @param nodeLog whether to read the separate log of the changes that nodes made themselves
     * @param after the number of the entry after which to start; null for the latest entries
     * @param limit from 1 to 1,000
     */
    AuditPage read(boolean nodeLog, @Nullable Long after, int limit);

    /**
     * One page of the audit log entries that match a search.
     *
     * @param items the matching entries, newest first
     * @param next the {@code before} value for the next page; absent on the last page
     * @param total the number of matching entries on all pages
     * @param actions the actions that occur in the logs, whether or not they match
     * @param stale true if no leader confirmed that the read is current; otherwise absent
     */
    record AuditSearch(
            List<AuditEntryInfo> items,
            @Nullable Long next,
            int total,
            List<String> actions,
            @Nullable Boolean stale) {}

    /**
     * One page of the audit log.
     *
     * @param items the entries, oldest first
     * @param next the {@code ?after=} value for the next page
     * @param first the number of the oldest retained entry
     * @param previousHash the hash of the entry that precedes the first item, which that item's hash covers
     * @param revision the state revision that was read
     * @param stale true if no quorum confirmed the read; otherwise absent
     */
    record AuditPage(
            List<AuditEntryInfo> items,
            long next,
            long first,
            Bytes previousHash,
            Revision revision,
            @Nullable Boolean stale) {}
}
