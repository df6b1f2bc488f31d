/** The periodic maintenance of the Raft leader, which spans the features. */
@NullMarked
package io.wgfabric.core.internal.leader;

import org.jspecify.annotations.NullMarked;
