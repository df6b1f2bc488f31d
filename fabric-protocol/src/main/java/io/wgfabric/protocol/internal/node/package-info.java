/** What every node does, whether peer or manager: it joins a cluster, and stores its keys and its netmap. */
@NullMarked
package io.wgfabric.protocol.internal.node;

import org.jspecify.annotations.NullMarked;
