/**
 * A linearizability checker for histories of concurrent operations, and the sequential models that it checks against.
 */
@NullMarked
package io.wgfabric.simulation.history;

import org.jspecify.annotations.NullMarked;
