/** The JGroups transport between Raft members: mutual TLS over TCP or over an application's channel. */
@NullMarked
package io.wgfabric.jgroups.transport;

import org.jspecify.annotations.NullMarked;
