/** Runs a cluster of real processes in a test. Start with {@link io.wgfabric.simulation.cluster.FabricCluster}. */
@NullMarked
package io.wgfabric.simulation.cluster;

import org.jspecify.annotations.NullMarked;
