/** Test machines backed by plain processes, network namespaces or containers, and related utilities. */
@NullMarked
package io.wgfabric.simulation.internal.machine;

import org.jspecify.annotations.NullMarked;
