/** Selects the path to each peer: direct, or through a relay that both ends can reach. */
@NullMarked
package io.wgfabric.agent.paths;

import org.jspecify.annotations.NullMarked;
