package io.wgfabric.agent.internal.backend;

import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.api.net.PublicKey;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The public key, listen port (0 if none) and peers that WireGuard reports for an interface. */
public record WireGuardState(@Nullable PublicKey publicKey, int listenPort, Map<PublicKey, ObservedPeerState> peers) {}
