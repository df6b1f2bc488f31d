/** Join tokens, with which nodes join the cluster. */
@NullMarked
package io.wgfabric.api.tokens;

import org.jspecify.annotations.NullMarked;
