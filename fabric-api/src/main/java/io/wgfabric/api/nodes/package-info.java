/** The lifecycle of nodes, from the join to the removal. */
@NullMarked
package io.wgfabric.api.nodes;

import org.jspecify.annotations.NullMarked;
