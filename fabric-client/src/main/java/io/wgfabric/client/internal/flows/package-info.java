/** Flow logs, which record the connections between nodes. */
@NullMarked
package io.wgfabric.client.internal.flows;

import org.jspecify.annotations.NullMarked;
