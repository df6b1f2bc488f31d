/** Tests for the linearizability checker and its models. */
@NullMarked
package io.wgfabric.simulation.history;

import org.jspecify.annotations.NullMarked;
