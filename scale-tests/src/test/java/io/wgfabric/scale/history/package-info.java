/** A linearizability checker for histories of concurrent operations, and its sequential models. */
@NullMarked
package io.wgfabric.scale.history;

import org.jspecify.annotations.NullMarked;
