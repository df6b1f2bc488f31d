package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.net.PublicKey;
import java.util.List;

/**
 * The keys and port that a gateway uses for agentless WireGuard clients (devices).
 *
 * @param privateKey the 32-byte WireGuard private key that all gateways share
 * @param port the UDP port on which to listen for devices
 * @param devices all devices, including those without a PSK
 */
public record GatewayKeys(Bytes privateKey, int port, List<DeviceKey> devices) {
    public GatewayKeys {
        if (privateKey.length() != PublicKey.BYTES) {
            throw new IllegalArgumentException("WireGuard key must be 32 bytes");
        }
        devices = List.copyOf(devices);
    }

    @Override
    public String toString() {
        return "GatewayKeys";
    }
}
