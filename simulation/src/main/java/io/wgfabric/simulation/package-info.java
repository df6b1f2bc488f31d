/** A test kit that runs a cluster of real processes. Start with {@link io.wgfabric.simulation.FabricCluster}. */
@NullMarked
package io.wgfabric.simulation;

import org.jspecify.annotations.NullMarked;
