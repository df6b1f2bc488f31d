/** TCP connections between Raft members: authentication, keepalives and framing. */
@NullMarked
package io.wgfabric.jgroups.net;

import org.jspecify.annotations.NullMarked;
