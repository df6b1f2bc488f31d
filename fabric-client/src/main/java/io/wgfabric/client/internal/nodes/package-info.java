/** The lifecycle of nodes, from the join to the removal. */
@NullMarked
package io.wgfabric.client.internal.nodes;

import org.jspecify.annotations.NullMarked;
