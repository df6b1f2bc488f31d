/** The runtime around the Raft core: threads, request forwarding to the leader, and the JGroups protocol stack. */
@NullMarked
package io.wgfabric.raft.node;

import org.jspecify.annotations.NullMarked;
