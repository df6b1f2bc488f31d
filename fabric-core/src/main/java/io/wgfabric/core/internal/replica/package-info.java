/** The local replica of the cluster state, built from the replicated log and exposed to applications as views. */
@NullMarked
package io.wgfabric.core.internal.replica;

import org.jspecify.annotations.NullMarked;
