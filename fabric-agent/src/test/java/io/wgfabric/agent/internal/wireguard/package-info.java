/** Tests for the WireGuard data plane, using a fake backend or real interfaces in network namespaces. */
@NullMarked
package io.wgfabric.agent.internal.wireguard;

import org.jspecify.annotations.NullMarked;
