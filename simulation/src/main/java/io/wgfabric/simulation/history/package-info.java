/** A linearizability checker for histories of concurrent operations, and its sequential models. */
@NullMarked
package io.wgfabric.simulation.history;

import org.jspecify.annotations.NullMarked;
