/** Prometheus metrics about the cluster's nodes and the Raft log. */
@NullMarked
package io.wgfabric.manager.internal.metrics;

import org.jspecify.annotations.NullMarked;
