/** Tests for the checks and console output of the {@code fabric lab} demo command. */
@NullMarked
package io.wgfabric.simulation.lab;

import org.jspecify.annotations.NullMarked;
