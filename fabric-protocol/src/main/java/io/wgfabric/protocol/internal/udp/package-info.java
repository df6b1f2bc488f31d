/** UDP sockets on an event loop, with the segmentation offload that relaying at tunnel speed needs. */
@NullMarked
package io.wgfabric.protocol.internal.udp;

import org.jspecify.annotations.NullMarked;
