/** The {@code fabric} command-line interface. */
@NullMarked
package io.wgfabric.javalin.cli;

import org.jspecify.annotations.NullMarked;
