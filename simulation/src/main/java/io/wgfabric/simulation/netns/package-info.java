/**
 * Test networks built from Linux network namespaces. They are isolated from the host's network and leave nothing
 * behind.
 */
@NullMarked
package io.wgfabric.simulation.netns;

import org.jspecify.annotations.NullMarked;
