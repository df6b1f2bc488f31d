/** The JGroups transport between Raft members: mutual TLS over TCP or over an application's channel. */
@NullMarked
package io.wgfabric.jgroups.internal.transport;

import org.jspecify.annotations.NullMarked;
