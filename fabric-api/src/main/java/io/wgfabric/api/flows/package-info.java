/** Flow logs, which record the connections between nodes. */
@NullMarked
package io.wgfabric.api.flows;

import org.jspecify.annotations.NullMarked;
