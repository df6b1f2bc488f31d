/** The {@code fabric lab} demo command, with its scenarios, checks and console output. */
@NullMarked
package io.wgfabric.lab;

import org.jspecify.annotations.NullMarked;
