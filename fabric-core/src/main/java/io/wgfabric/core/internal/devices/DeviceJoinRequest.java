package io.wgfabric.core.internal.devices;

import io.wgfabric.api.internal.requests.AddDeviceRequest;
import java.util.Objects;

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
