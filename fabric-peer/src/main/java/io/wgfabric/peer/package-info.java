/** Makes a Java application a peer, without privileges. Start with {@link io.wgfabric.peer.FabricPeer}. */
@NullMarked
package io.wgfabric.peer;

import org.jspecify.annotations.NullMarked;
