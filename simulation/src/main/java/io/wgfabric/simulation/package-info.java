/** A test kit that runs a cluster of real processes on one host, and the {@code fabric lab} demo built on it. */
@NullMarked
package io.wgfabric.simulation;

import org.jspecify.annotations.NullMarked;
