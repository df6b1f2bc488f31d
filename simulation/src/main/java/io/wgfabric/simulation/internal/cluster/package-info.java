/** Starts, inspects and controls the nodes of a test cluster. */
@NullMarked
package io.wgfabric.simulation.internal.cluster;

import org.jspecify.annotations.NullMarked;
