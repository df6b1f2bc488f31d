/** The Linux implementations of {@link io.wgfabric.agent.internal.wireguard.WireGuardBackend}: kernel and userspace. */
@NullMarked
package io.wgfabric.agent.internal.backend;

import org.jspecify.annotations.NullMarked;
