/** Tests for the messages exchanged by managers and nodes. */
@NullMarked
package io.wgfabric.protocol.internal.wire;

import org.jspecify.annotations.NullMarked;
