/** The {@code fabric} command-line interface. */
@NullMarked
package io.wgfabric.cli;

import org.jspecify.annotations.NullMarked;
