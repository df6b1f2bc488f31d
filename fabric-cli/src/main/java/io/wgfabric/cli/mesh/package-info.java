/** The settings and the status of the tunnels between nodes. */
@NullMarked
package io.wgfabric.cli.mesh;

import org.jspecify.annotations.NullMarked;
