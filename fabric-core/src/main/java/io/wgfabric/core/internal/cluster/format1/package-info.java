/** Converts the state in a backup of format 1. No other code of the manager knows that format. */
@NullMarked
package io.wgfabric.core.internal.cluster.format1;

import org.jspecify.annotations.NullMarked;
