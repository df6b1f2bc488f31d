/**
 * The data plane of a node: the desired WireGuard state ({@link io.wgfabric.agent.wireguard.DesiredNetwork}), the
 * actual state ({@link io.wgfabric.agent.wireguard.ActualNetwork}), the pure function that diffs them
 * ({@link io.wgfabric.agent.wireguard.Reconciler}) and the backend that applies the changes
 * ({@link io.wgfabric.agent.wireguard.WireGuardBackend}).
 */
@NullMarked
package io.wgfabric.agent.wireguard;

import org.jspecify.annotations.NullMarked;
