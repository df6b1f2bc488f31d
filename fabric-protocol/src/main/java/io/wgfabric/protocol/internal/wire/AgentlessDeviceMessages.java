package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.DeviceTunnelOptions;
import io.wgfabric.api.node.GatewaySettings;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** API messages for devices (WireGuard clients that run no agent). Their {@code toString} methods omit secrets. */
public final class AgentlessDeviceMessages {
    private AgentlessDeviceMessages() {}

    /**
     * A request to add an agentless WireGuard client (device), such as a phone. Only the name is required.
     *
     * @param name a name that no other node has
     * @param publicKey the device's WireGuard key; if absent, the manager generates a key pair and stores only the
     *     public key
     * @param tags the tags by which the access policy selects the device
     * @param routes the subnets behind the device
     * @param sameSite whether other nodes may route to the same subnets
     * @param ttlSeconds the time after which the device is removed; absent for no expiry
     * @param exit whether the device routes all traffic through the gateways, which must then be exit nodes
     */
    public record AddDeviceRequest(
            NodeName name,
            @Nullable PublicKey publicKey,
            @Nullable List<String> tags,
            @Nullable List<Prefix> routes,
            @Nullable Boolean sameSite,
            @Nullable Long ttlSeconds,
            @Nullable Boolean exit) {
        public AddDeviceRequest {
            Objects.requireNonNull(name);
            tags = tags == null ? null : List.copyOf(tags);
            routes = routes == null ? null : List.copyOf(routes);
        }
    }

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
     * A device's WireGuard configuration, without its private key.
     *
     * @param id the node ID that was assigned to the device
     * @param name the device's unique name, which is also its DNS label
     * @param addresses the overlay addresses of the device's interface
     * @param domain the cluster's DNS domain
     * @param gateways the WireGuard peer that the device connects to
     * @param presharedKey the secret 32-byte PSK of the tunnel; absent if it has none
     * @param allowedIps the networks that the device routes through the tunnel
     * @param warnings the approved subnets that are omitted or may cause a routing loop, one sentence each; absent if
     *     there are none
     */
    public record DeviceConfig(
            NodeId id,
            NodeName name,
            List<Address> addresses,
            String domain,
            GatewaySettings gateways,
            @Nullable Bytes presharedKey,
            List<Prefix> allowedIps,
            @Nullable List<String> warnings) {
        @Override
        public String toString() {
            return "DeviceConfig[" + name + "]";
        }
    }

    /**
     * A newly added device with its configuration, which cannot be retrieved again.
     *
     * @param config the settings of {@code file} as structured data
     * @param fileName the suggested name of the configuration file
     * @param file the configuration file for the official WireGuard apps; includes the private key if the manager
     *     generated it
     * @param qr the file as an SVG QR code; absent if the file has no private key or is too long to scan
     * @param pending whether the device awaits approval
     */
    public record AddDeviceResponse(
            DeviceConfig config,
            String fileName,
            String file,
            @Nullable String qr,
            boolean pending) {
        @Override
        public String toString() {
            return "AddDeviceResponse[" + config.name() + "]";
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

        public SetGatewaysRequest(
                @Nullable List<String> nodes, @Nullable String host, @Nullable Integer port, @Nullable Boolean newKey) {
            this(nodes, host, port, newKey, null);
        }
    }

    /**
     * The gateway nodes for agentless WireGuard clients.
     *
     * @param nodes the names of the gateway nodes
     * @param shared the settings common to all gateways; null if they were never configured
     */
    public record GatewayList(
            List<NodeName> nodes, @Nullable GatewaySettings shared) {}

    /**
     * A request to migrate an existing WireGuard server's configuration into the cluster. The cluster's gateway nodes
     * then replace that server.
     *
     * @param gateways the nodes that replace the server, and the endpoint that its clients use
     * @param privateKey the server's 32-byte WireGuard private key, which the gateways take over
     * @param pools the subnets of the server's interface
     * @param addresses the server's own addresses in those subnets
     * @param exit whether to require that the gateways are exit nodes already
     * @param peers the server's clients, which become devices; at least one
     * @param routes the routes to approve on each gateway that advertises them
     */
    public record DeviceImportRequest(
            SetGatewaysRequest gateways,
            Bytes privateKey,
            List<Prefix> pools,
            List<Address> addresses,
            boolean exit,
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

    /**
     * The keys and port that a gateway uses for agentless WireGuard clients (devices).
     *
     * @param privateKey the 32-byte WireGuard private key that all gateways share
     * @param port the UDP port on which to listen for devices
     * @param devices all devices, including those without a PSK
     */
    public record GatewayKeys(Bytes privateKey, int port, List<DeviceKey> devices) {
        public GatewayKeys {
            requireKey(privateKey);
            devices = List.copyOf(devices);
        }

        @Override
        public String toString() {
            return "GatewayKeys";
        }
    }

    /**
     * The WireGuard pre-shared key (PSK) of one device, if it has one.
     *
     * @param device the node ID of the device
     * @param presharedKey the secret 32-byte key; absent if the device has none
     * @param tunnel how to contact the device; absent for the defaults
     */
    public record DeviceKey(
            NodeId device,
            @Nullable Bytes presharedKey,
            @Nullable DeviceTunnelOptions tunnel) {
        @Override
        public String toString() {
            return "DeviceKey[" + device + "]";
        }
    }

    private static void requireKey(Bytes key) {
        if (key.length() != PublicKey.BYTES) {
            throw new IllegalArgumentException("WireGuard key must be 32 bytes");
        }
    }
}
