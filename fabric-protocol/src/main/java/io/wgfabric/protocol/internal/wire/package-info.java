/** The JSON messages exchanged by managers, agents and the CLI. */
@NullMarked
package io.wgfabric.protocol.internal.wire;

import org.jspecify.annotations.NullMarked;
