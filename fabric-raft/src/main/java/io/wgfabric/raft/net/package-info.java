/** TCP connections between Raft members: authentication, keepalives and framing. */
@NullMarked
package io.wgfabric.raft.net;

import org.jspecify.annotations.NullMarked;
