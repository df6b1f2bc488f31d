package io.wgfabric.core.internal.devices;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.state.DeviceTunnelOptions;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.AddDeviceRequest;
import io.wgfabric.api.node.GatewaySettings;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** API messages for devices (WireGuard clients that run no agent). Their {@code toString} methods omit secrets. */
public final class DeviceMessages {
    private DeviceMessages() {}

    /**
     * A request to add a device using a join token with the role {@code device}. The token determines the tags.
     *
     * @param token the secret join token
     * @param device the name and settings of the new device
     */
    public record DeviceJoinRequest(String token, AddDeviceRequest device) {
        public DeviceJoinRequest {
            Objects.requireNonNull(token);
            Objects.requireNonNull(device);
        }

        @Override
        public String toString() {
            return "DeviceJoinRequest[" + device.name() + "]";
        }
    }

    /**
     * A request to configure the gateways for agentless WireGuard clients. Omitted fields are unchanged; initially the
     * managers are the gateways.
     *
     * @param nodes the names or IDs of the gateway nodes; an empty list disconnects all devices
     * @param host the DNS name or IP address that devices connect to
     * @param port the UDP port on which every gateway listens for devices
     * @param newKey true to generate a new gateway key, which invalidates every device's configuration
     * @param force true to accept a change that may disconnect existing devices
     */
    public record SetGatewaysRequest(
            @Nullable List<String> nodes,
            @Nullable String host,
            @Nullable Integer port,
            @Nullable Boolean newKey,
            @Nullable Boolean force) {
        public SetGatewaysRequest {
            nodes = nodes == null ? null : List.copyOf(nodes);
        }
    }

    /**
     * The gateway nodes for agentless WireGuard clients.
     *
     * @param nodes the names of the gateway nodes
     * @param settings the settings common to all gateways; null if they were never configured
     */
    public record GatewayList(
            List<NodeName> nodes, @Nullable GatewaySettings settings) {}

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
    public record DeviceImportRequest(
            SetGatewaysRequest gateways,
            Bytes privateKey,
            List<Prefix> pools,
            List<Address> addresses,
            boolean requireExitNode,
            List<ImportedPeer> peers,
            @Nullable List<Prefix> routes) {
        public DeviceImportRequest {
            Objects.requireNonNull(gateways);
            requireKey(privateKey);
            pools = List.copyOf(pools);
            addresses = List.copyOf(addresses);
            peers = List.copyOf(peers);
            routes = routes == null ? null : List.copyOf(routes);
            if (peers.isEmpty()) {
                throw new IllegalArgumentException(
                        "the WireGuard configuration to import must contain at least one peer");
            }
        }

        @Override
        public String toString() {
            return "DeviceImportRequest[" + peers.size() + " peers]";
        }
    }

    /**
     * The result that an import would have.
     *
     * @param gateways the gateways after the import
     * @param names the device name of each peer, in the order of the request
     */
    public record DeviceImportPreview(GatewayList gateways, List<NodeName> names) {}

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
