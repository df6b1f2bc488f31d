/** The node's credentials: its API client, the renewal of its certificate, and leaving the cluster. */
@NullMarked
package io.wgfabric.agent.internal.membership;

import org.jspecify.annotations.NullMarked;
