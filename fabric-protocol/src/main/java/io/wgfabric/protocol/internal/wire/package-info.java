/** The JSON messages that agents and managers exchange. */
@NullMarked
package io.wgfabric.protocol.internal.wire;

import org.jspecify.annotations.NullMarked;
