/** The rules that several features share for the names of nodes, and for ending their access. */
@NullMarked
package io.wgfabric.core.internal.membership;

import org.jspecify.annotations.NullMarked;
