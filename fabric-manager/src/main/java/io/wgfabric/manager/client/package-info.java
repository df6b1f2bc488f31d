/** A typed client for the REST API of a cluster. Start with {@link io.wgfabric.manager.client.FabricClient}. */
@NullMarked
package io.wgfabric.manager.client;

import org.jspecify.annotations.NullMarked;
