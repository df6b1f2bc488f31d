/** Connects to peers on demand, and selects the path to each: direct, or through a relay. */
@NullMarked
package io.wgfabric.agent.paths;

import org.jspecify.annotations.NullMarked;
