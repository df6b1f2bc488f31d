/** Join tokens, with which nodes join the cluster. */
@NullMarked
package io.wgfabric.cli.tokens;

import org.jspecify.annotations.NullMarked;
