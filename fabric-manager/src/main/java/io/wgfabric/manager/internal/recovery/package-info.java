/** Starts a new epoch from a backup, or after the loss of a majority. */
@NullMarked
package io.wgfabric.manager.internal.recovery;

import org.jspecify.annotations.NullMarked;
