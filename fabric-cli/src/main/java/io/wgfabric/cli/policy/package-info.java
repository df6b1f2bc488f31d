/** The access policy, which decides which nodes may connect. */
@NullMarked
package io.wgfabric.cli.policy;

import org.jspecify.annotations.NullMarked;
