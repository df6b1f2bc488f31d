/** Nodes and devices, with their keys and endpoints. */
@NullMarked
package io.wgfabric.api.node;

import org.jspecify.annotations.NullMarked;
