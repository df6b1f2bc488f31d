package io.wgfabric.agent.internal.wireguard;

import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The desired WireGuard configuration for one remote node.
 *
 * <p>A peer without an endpoint has to start the handshake, from which WireGuard learns its endpoint.
 *
 * @param allowedIps its overlay addresses, a /32 and a /128, the same on both interfaces
 * @param slot the index of the interface that should carry the node's traffic: 0 for main, 1 for spare
 * @param keepaliveSeconds 1 to 65535, or 0 to keep the pair silent without traffic
 * @param mainPsk the pair's PSK on the main interface, or {@link PresharedKey#NONE}; null if not yet known, in which
 *     case the peer is not configured there, except that an existing entry with a PSK is kept
 * @param sparePsk the pair's PSK on the spare interface, with the same conventions
 * @param onDemand whether the agent selects the endpoints, which then replace even those that WireGuard has learned.
 *     False for devices and plain WireGuard nodes
 * @param mtu the MTU of the IPv4 routes to the allowed IPs, or 0 for that of the interface
 * @param ipv6Mtu the same for IPv6
 */
public record DesiredPeer(
        String nodeId,
        Set<Prefix> allowedIps,
        PublicKey mainKey,
        @Nullable PublicKey spareKey,
        int slot,

        @Nullable Endpoint mainEndpoint,
        @Nullable Endpoint spareEndpoint,
        int keepaliveSeconds,
        @Nullable PresharedKey mainPsk,
        @Nullable PresharedKey sparePsk,
        boolean onDemand,
        int mtu,
        int ipv6Mtu) {

    public DesiredPeer {
        allowedIps = Collections.unmodifiableSet(new TreeSet<>(allowedIps));
        if (slot != ObservedWireGuardState.MAIN && slot != ObservedWireGuardState.SPARE) {
            throw new IllegalArgumentException(
                    "slot must be 0 or 1 (a node has two WireGuard interfaces), got " + slot);
        }
        if (slot == ObservedWireGuardState.SPARE && spareKey == null) {
            throw new IllegalArgumentException(
                    "peer " + nodeId + " has no public key for its second WireGuard interface");
        }
        if (keepaliveSeconds < 0 || keepaliveSeconds > 65_535) {
            throw new IllegalArgumentException(
                    "keepalive must be between 0 and 65535 seconds, got " + keepaliveSeconds);
        }
    }

    DesiredPeer withoutIpv6() {
        return new DesiredPeer(
                nodeId,
                allowedIps.stream().filter(Prefix::isV4).collect(Collectors.toSet()),
                mainKey,
                spareKey,
                slot,
                mainEndpoint,
                spareEndpoint,
                keepaliveSeconds,
                mainPsk,
                sparePsk,
                onDemand,
                mtu,
                ipv6Mtu);
    }

    @Nullable PresharedKey psk(int slotIndex) {
        return slotIndex == ObservedWireGuardState.MAIN ? mainPsk : sparePsk;
    }

    @Nullable PublicKey key(int slotIndex) {
        return slotIndex == ObservedWireGuardState.MAIN ? mainKey : spareKey;
    }

    @Nullable Endpoint endpoint(int slotIndex) {
        return slotIndex == ObservedWireGuardState.MAIN ? mainEndpoint : spareEndpoint;
    }
}
