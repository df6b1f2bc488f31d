/** Tests for the checks and console output of {@code fabric lab}. */
@NullMarked
package io.wgfabric.simulation.lab;

import org.jspecify.annotations.NullMarked;
