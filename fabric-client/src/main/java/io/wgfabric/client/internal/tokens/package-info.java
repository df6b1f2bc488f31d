/** Join tokens, with which nodes join the cluster. */
@NullMarked
package io.wgfabric.client.internal.tokens;

import org.jspecify.annotations.NullMarked;
