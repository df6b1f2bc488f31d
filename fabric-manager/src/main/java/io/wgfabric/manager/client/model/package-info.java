/** The responses that {@link io.wgfabric.manager.client.FabricClient} returns. */
@NullMarked
package io.wgfabric.manager.client.model;

import org.jspecify.annotations.NullMarked;
