package io.wgfabric.api.devices;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A request to migrate an existing WireGuard server's configuration into the cluster. The cluster's gateway nodes
 * then replace that server.
 *
 * @param gateways the nodes that replace the server, and the endpoint that its clients use
 * @param privateKey the server's 32-byte WireGuard private key, which the gateways take over
 * @param pools the subnets of the server's interface
 * @param addresses the server's own addresses in those subnets
 * @param requireExitNode whether to require that the gateways are exit nodes already
 * @param peers the server's clients, which become devices; at least one
 * @param routes the routes to approve on each gateway that advertises them
 */
public record ServerImport(
        GatewayChange gateways,
        Bytes privateKey,
        List<Prefix> pools,
        List<Address> addresses,
        boolean requireExitNode,
        List<ImportedPeer> peers,
        @Nullable List<Prefix> routes) {
    public ServerImport {
        Objects.requireNonNull(gateways);
        requireKey(privateKey);
        pools = List.copyOf(pools);
        addresses = List.copyOf(addresses);
        peers = List.copyOf(peers);
        routes = routes == null ? null : List.copyOf(routes);
        if (peers.isEmpty()) {
            throw new IllegalArgumentException("the WireGuard configuration to import must contain at least one peer");
        }
    }

    @Override
    public String toString() {
        return "ServerImport[" + peers.size() + " peers]";
    }

    /**
     * A peer of an imported WireGuard server, with its subnet routes.
     *
     * @param name the node name of the device, which gets a numeric suffix if it is not available
     * @param publicKey the peer's existing WireGuard key
     * @param presharedKey the peer's existing 32-byte PSK; absent if it has none
     * @param addresses the peer's own addresses, which it keeps
     * @param routes the subnets behind the peer
     * @param tunnel how the gateways contact the peer; absent for the defaults
     */
    public record ImportedPeer(
            NodeName name,
            PublicKey publicKey,
            @Nullable Bytes presharedKey,
            List<Address> addresses,
            List<Prefix> routes,
            @Nullable DeviceTunnelOptions tunnel) {
        public ImportedPeer {
            Objects.requireNonNull(name);
            Objects.requireNonNull(publicKey);
            if (presharedKey != null) {
                requireKey(presharedKey);
            }
            addresses = List.copyOf(addresses);
            routes = List.copyOf(routes);
        }

        @Override
        public String toString() {
            return "ImportedPeer[" + name + "]";
        }
    }

    private static void requireKey(Bytes key) {
        if (key.length() != PublicKey.BYTES) {
            throw new IllegalArgumentException("WireGuard key must be 32 bytes");
        }
    }
}
