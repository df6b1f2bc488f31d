package io.wgfabric.api.devices;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.schema.AbsentIfEmpty;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import java.util.List;
import org.jspecify.annotations.Nullable;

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
 * @param warnings what to know before using the file, such as omitted subnets, one sentence each; absent if there is
 *     nothing
 * @param ipv4Only whether the device was added as one that accepts only IPv4 addresses in its file
 */
public record DeviceConfig(
        NodeId id,
        NodeName name,
        List<Address> addresses,
        String domain,
        GatewaySettings gateways,
        @Nullable Bytes presharedKey,
        List<Prefix> allowedIps,
        @AbsentIfEmpty List<String> warnings,
        boolean ipv4Only) {
    public DeviceConfig {
        warnings = warnings == null ? List.of() : List.copyOf(warnings);
    }

    @Override
    public String toString() {
        return "DeviceConfig[" + name + "]";
    }
}
