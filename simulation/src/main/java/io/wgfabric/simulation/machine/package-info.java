/**
 * The test machine abstraction, shared by plain processes, network namespaces and containers, and related utilities.
 */
@NullMarked
package io.wgfabric.simulation.machine;

import org.jspecify.annotations.NullMarked;
