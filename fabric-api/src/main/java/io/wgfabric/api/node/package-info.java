/** Nodes, devices, their keys, endpoints and routes, and the mesh settings. */
@NullMarked
package io.wgfabric.api.node;

import org.jspecify.annotations.NullMarked;
