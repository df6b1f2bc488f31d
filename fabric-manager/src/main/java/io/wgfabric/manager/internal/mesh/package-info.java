/** The settings and the status of the tunnels between nodes. */
@NullMarked
package io.wgfabric.manager.internal.mesh;

import org.jspecify.annotations.NullMarked;
