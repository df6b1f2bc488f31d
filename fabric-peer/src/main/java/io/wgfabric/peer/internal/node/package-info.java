/** Runs the agent on the helper's network stack. Internal. */
@NullMarked
package io.wgfabric.peer.internal.node;

import org.jspecify.annotations.NullMarked;
