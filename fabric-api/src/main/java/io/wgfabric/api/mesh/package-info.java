/** The settings and the status of the tunnels between nodes. */
@NullMarked
package io.wgfabric.api.mesh;

import org.jspecify.annotations.NullMarked;
