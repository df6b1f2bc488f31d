package io.wgfabric.core.wire;

import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.GatewaySettings;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.PublicKey;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The requests and answers about devices. Those with secrets do not show them as text. */
public final class Devices {
    private Devices() {}

    /**
     * Asks for a device. All parts but the name may be left out.
     *
     * @param publicKey absent to have the manager make the key pair; it keeps the public half alone
     * @param routes the networks behind it
     * @param sameSite whether other nodes may lead to those networks too
     * @param ttlSeconds the time after which it is removed
     * @param exit whether its file sends all traffic to the gateways, which have to be exit nodes then
     */
    public record NewDevice(
            NodeName name,
            @Nullable PublicKey publicKey,
            @Nullable List<String> tags,
            @Nullable List<Prefix> routes,
            @Nullable Boolean sameSite,
            @Nullable Long ttlSeconds,
            @Nullable Boolean exit) {
        public NewDevice {
            Objects.requireNonNull(name);
            tags = tags == null ? null : List.copyOf(tags);
            routes = routes == null ? null : List.copyOf(routes);
        }
    }

    /** Asks for a device with a join token of the role {@code device}; the tags are the token's. */
    public record DeviceJoin(String token, NewDevice device) {
        public DeviceJoin {
            Objects.requireNonNull(token);
            Objects.requireNonNull(device);
        }

        @Override
        public String toString() {
            return "DeviceJoin[" + device.name() + "]";
        }
    }

    /**
     * All that a device's WireGuard has to know, but for its private key.
     *
     * @param domain the domain of the fabric's names
     * @param allowedIps the networks that it sends to the gateways
     */
    public record DeviceConfig(
            NodeId id,
            NodeName name,
            List<Address> addresses,
            String domain,
            GatewaySettings gateways,
            @Nullable Bytes presharedKey,
            List<Prefix> allowedIps) {
        @Override
        public String toString() {
            return "DeviceConfig[" + name + "]";
        }
    }

    /**
     * A device that was added.
     *
     * @param file for the official WireGuard programs; it has the private key if the manager made one
     * @param qr the file as a QR code in SVG; absent if it has no private key or is too long for a camera
     * @param pending whether it waits for an operator's approval
     */
    public record DeviceAdded(
            DeviceConfig config,
            String fileName,
            String file,
            @Nullable String qr,
            boolean pending) {
        @Override
        public String toString() {
            return "DeviceAdded[" + config.name() + "]";
        }
    }

    /**
     * Changes the gateways. A part that is left out stays; at first the managers are the gateways.
     *
     * @param nodes their names or ids
     * @param newKey true for another key, with which no device's file works any more
     */
    public record NewGateways(
            @Nullable List<String> nodes,
            @Nullable String host,
            @Nullable Integer port,
            @Nullable Boolean newKey) {
        public NewGateways {
            nodes = nodes == null ? null : List.copyOf(nodes);
        }
    }

    /** @param shared absent while the cluster never had a gateway */
    public record GatewayList(
            List<NodeName> nodes, @Nullable GatewaySettings shared) {}

    /**
     * A WireGuard server whose place the gateways take.
     *
     * @param pools the networks of its interface
     * @param addresses its own addresses in them
     * @param exit whether its peers reach the internet through it
     */
    public record DeviceImport(
            NewGateways gateways,
            Bytes privateKey,
            List<Prefix> pools,
            List<Address> addresses,
            boolean exit,
            List<ImportedPeer> peers) {
        public DeviceImport {
            Objects.requireNonNull(gateways);
            requireKey(privateKey);
            pools = List.copyOf(pools);
            addresses = List.copyOf(addresses);
            peers = List.copyOf(peers);
            if (peers.isEmpty()) {
                throw new IllegalArgumentException("there is no peer to import");
            }
        }

        @Override
        public String toString() {
            return "DeviceImport[" + peers.size() + " peers]";
        }
    }

    /** A peer of such a server, with the networks behind it. */
    public record ImportedPeer(
            NodeName name,
            PublicKey publicKey,
            @Nullable Bytes presharedKey,
            List<Address> addresses,
            List<Prefix> routes) {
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
     * The secrets of a gateway's interface for devices, and its port.
     *
     * @param devices every device, also one without a pre-shared key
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

    /** @param presharedKey absent if the device has none */
    public record DeviceKey(NodeId device, @Nullable Bytes presharedKey) {
        @Override
        public String toString() {
            return "DeviceKey[" + device + "]";
        }
    }

    private static void requireKey(Bytes key) {
        if (key.length() != PublicKey.BYTES) {
            throw new IllegalArgumentException("a WireGuard key has 32 bytes");
        }
    }
}
