package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.net.Endpoint;
import java.util.Objects;

/**
 * A gateway node's report on its tunnel to one device (a WireGuard client that runs no agent).
 *
 * @param device the node ID of the device
 * @param endpoint the source address of the device's last packet
 * @param handshakeMillis the age of the latest handshake, capped at ten years
 * @param receivedBytes the bytes that the gateway has received from the device
 * @param sentBytes the bytes that the gateway has sent to the device
 */
public record DeviceStatus(NodeId device, Endpoint endpoint, long handshakeMillis, long receivedBytes, long sentBytes) {
    public DeviceStatus {
        Objects.requireNonNull(device);
        Objects.requireNonNull(endpoint);
        handshakeMillis = Math.max(0, Math.min(handshakeMillis, ClusterLimits.MAX_DEVICE_TTL.toMillis()));
        if (receivedBytes < 0 || sentBytes < 0) {
            throw new IllegalArgumentException(
                    "the byte counters reported for a WireGuard client's tunnel must not be negative");
        }
    }
}
