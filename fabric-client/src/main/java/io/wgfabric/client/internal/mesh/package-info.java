/** The settings and the status of the tunnels between nodes. */
@NullMarked
package io.wgfabric.client.internal.mesh;

import org.jspecify.annotations.NullMarked;
