/** The in-process API of a cluster. Start with {@link io.wgfabric.core.EmbeddedFabric}. */
@NullMarked
package io.wgfabric.core;

import org.jspecify.annotations.NullMarked;
