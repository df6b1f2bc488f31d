/** Tests for the messages exchanged by managers and nodes. */
@NullMarked
package io.wgfabric.core.wire;

import org.jspecify.annotations.NullMarked;
