/** Node liveness tracking, based on heartbeats that managers keep in memory rather than in the Raft log. */
@NullMarked
package io.wgfabric.core.internal.presence;

import org.jspecify.annotations.NullMarked;
