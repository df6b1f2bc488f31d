/** Test networks built from Linux network namespaces, isolated from the host's network. */
@NullMarked
package io.wgfabric.simulation.internal.netns;

import org.jspecify.annotations.NullMarked;
