/** Machines that are containers of the images that users run. */
@NullMarked
package io.wgfabric.simulation.containers;

import org.jspecify.annotations.NullMarked;
