package io.wgfabric.manager.client.model;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The state of the clock that all managers share, and the responding manager's clock skew.
 *
 * @param stateTime the time in the replicated state, which determines when tokens and quarantines expire
 * @param clusterTime the time that a majority of the managers' clocks has reached; absent until enough clocks are known
 * @param offsetMillis how far this manager's clock is ahead of the others (negative if behind); absent until enough
 *     clocks are known
 * @param warning a one-line description of a problem and its fix; absent if there is none
 */
public record ClusterTimeInfo(
        Instant stateTime,
        @Nullable Instant clusterTime,
        @Nullable Long offsetMillis,
        @Nullable String warning) {}
