/** The local API, through which commands on a host talk to the node that runs there. */
@NullMarked
package io.wgfabric.protocol.internal.local;

import org.jspecify.annotations.NullMarked;
