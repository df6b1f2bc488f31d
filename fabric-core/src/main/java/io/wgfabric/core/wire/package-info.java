/** The JSON messages exchanged by managers, agents and the CLI. */
@NullMarked
package io.wgfabric.core.wire;

import org.jspecify.annotations.NullMarked;
