/** A fabric of real programs under the control of a test. Begin with {@link io.wgfabric.simulation.cluster.FabricCluster}. */
@NullMarked
package io.wgfabric.simulation.cluster;

import org.jspecify.annotations.NullMarked;
