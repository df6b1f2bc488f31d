/** Connects to peers on demand, and selects the path to each: direct, or through a relay. */
@NullMarked
package io.wgfabric.agent.internal.paths;

import org.jspecify.annotations.NullMarked;
