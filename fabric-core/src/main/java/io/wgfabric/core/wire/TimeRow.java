package io.wgfabric.core.wire;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The time of the cluster, and of its managers.
 *
 * @param state the cluster's time, by which tokens and quarantines end
 * @param agreed the time that the managers' clocks agree on; absent while this manager has not heard of enough of them
 * @param offsetMillis how far the clock of this manager is ahead of the others', less than zero if it is behind; absent
 *     like the last
 * @param trouble one line that says what is wrong and what to do; absent while nothing is
 */
public record TimeRow(
        Instant state,
        @Nullable Instant agreed,
        @Nullable Long offsetMillis,
        @Nullable String trouble) {}
