@NullMarked
package io.wgfabric.simulation.internal.containers;

import org.jspecify.annotations.NullMarked;
