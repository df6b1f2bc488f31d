/** The runtime around the Raft core: threads, log application and request forwarding to the leader. */
@NullMarked
package io.wgfabric.raft.node;

import org.jspecify.annotations.NullMarked;
