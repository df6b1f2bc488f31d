package io.wgfabric.agent.internal.wireguard;

import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The configuration of a peer on one WireGuard interface. Only the side that initiates has an endpoint. */
public record PeerConfig(
        PublicKey key,
        Set<Prefix> allowedIps,
        @Nullable Endpoint endpoint,
        int keepaliveSeconds,
        PresharedKey presharedKey) {

    public PeerConfig {
        allowedIps = Collections.unmodifiableSet(new TreeSet<>(allowedIps));
    }

    /** Creates a peer configuration without a PSK. */
    public PeerConfig(PublicKey key, Set<Prefix> allowedIps, @Nullable Endpoint endpoint, int keepaliveSeconds) {
        this(key, allowedIps, endpoint, keepaliveSeconds, PresharedKey.NONE);
    }
}
