/** The messages that managers, nodes and commands send each other in JSON. */
@NullMarked
package io.wgfabric.core.wire;

import org.jspecify.annotations.NullMarked;
