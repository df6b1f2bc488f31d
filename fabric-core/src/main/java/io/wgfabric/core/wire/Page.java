package io.wgfabric.core.wire;

import io.wgfabric.api.Revision;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A part of a list.
 *
 * @param next the value of {@code ?after=} that gets the rest; null at the end
 * @param revision the revision of the state that it shows
 * @param stale true if no leader could confirm that nothing newer was decided; absent otherwise
 */
public record Page<T>(
        List<T> items,
        @Nullable String next,
        Revision revision,
        @Nullable Boolean stale) {}
