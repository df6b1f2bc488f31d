/** Calls a cluster that runs elsewhere. Start with {@link io.wgfabric.client.FabricClient}. */
@NullMarked
package io.wgfabric.client;

import org.jspecify.annotations.NullMarked;
