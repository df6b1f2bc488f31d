/** Tests for the test networks built from network namespaces. */
@NullMarked
package io.wgfabric.simulation.internal.netns;

import org.jspecify.annotations.NullMarked;
