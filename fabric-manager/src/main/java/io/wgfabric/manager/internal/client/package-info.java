/** A typed client for the REST API of a cluster. Start with {@link io.wgfabric.manager.client.FabricClient}. */
@NullMarked
package io.wgfabric.manager.internal.client;

import org.jspecify.annotations.NullMarked;
