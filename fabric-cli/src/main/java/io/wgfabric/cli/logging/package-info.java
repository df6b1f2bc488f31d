/** Log output of the {@code fabric} command, as text or JSON. */
@NullMarked
package io.wgfabric.cli.logging;

import org.jspecify.annotations.NullMarked;
