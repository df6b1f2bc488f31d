/** The Linux implementations of {@link io.wgfabric.agent.wireguard.WireGuardBackend}: kernel and userspace. */
@NullMarked
package io.wgfabric.agent.backend;

import org.jspecify.annotations.NullMarked;
