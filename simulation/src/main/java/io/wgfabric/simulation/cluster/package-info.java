/**
 * Runs a cluster of real processes under the control of a test. The entry point is
 * {@link io.wgfabric.simulation.cluster.FabricCluster}.
 */
@NullMarked
package io.wgfabric.simulation.cluster;

import org.jspecify.annotations.NullMarked;
