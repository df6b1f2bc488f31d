package io.wgfabric.core.wire;

import io.wgfabric.api.Endpoint;
import io.wgfabric.api.Limits;
import io.wgfabric.api.NodeId;
import java.util.Objects;

/**
 * The state of a gateway's tunnel with a device.
 *
 * @param endpoint the address from which the device's last packet came
 * @param handshakeMillis the age of their newest handshake, at most ten years
 * @param receivedBytes the bytes that this gateway has received from it
 * @param sentBytes the bytes that this gateway has sent to it
 */
public record DeviceReport(NodeId device, Endpoint endpoint, long handshakeMillis, long receivedBytes, long sentBytes) {
    public DeviceReport {
        Objects.requireNonNull(device);
        Objects.requireNonNull(endpoint);
        handshakeMillis = Math.max(0, Math.min(handshakeMillis, Limits.MAX_DEVICE_TTL.toMillis()));
        if (receivedBytes < 0 || sentBytes < 0) {
            throw new IllegalArgumentException("counts of bytes are not negative");
        }
    }
}
