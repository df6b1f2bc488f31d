/** Join tokens, with which nodes join the cluster. */
@NullMarked
package io.wgfabric.core.internal.tokens;

import org.jspecify.annotations.NullMarked;
