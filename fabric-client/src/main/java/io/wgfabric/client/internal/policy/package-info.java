/** The access policy, which decides which nodes may connect. */
@NullMarked
package io.wgfabric.client.internal.policy;

import org.jspecify.annotations.NullMarked;
