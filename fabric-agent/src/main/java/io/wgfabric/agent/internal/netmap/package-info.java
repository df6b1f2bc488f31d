/** Receives netmaps from the managers, verifies them and stores them. */
@NullMarked
package io.wgfabric.agent.internal.netmap;

import org.jspecify.annotations.NullMarked;
