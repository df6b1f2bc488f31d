/** The state of a fabric as a replicated log makes it, and as applications see it. */
@NullMarked
package io.wgfabric.core.replica;

import org.jspecify.annotations.NullMarked;
