package io.wgfabric.manager.internal.rest.routing;

import io.wgfabric.api.common.Revision;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One page of a paginated list response.
 *
 * @param items the items on this page
 * @param next the {@code ?after=} value for the next page; null on the last page
 * @param revision the state revision that was read
 * @param stale true if no leader confirmed that the read is current; otherwise absent
 */
public record Page<T>(
        List<T> items,
        @Nullable String next,
        Revision revision,
        @Nullable Boolean stale) {}
