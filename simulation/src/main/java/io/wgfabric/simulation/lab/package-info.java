/** The {@code fabric lab} demo command, with its scenarios, checks and console output. */
@NullMarked
package io.wgfabric.simulation.lab;

import org.jspecify.annotations.NullMarked;
