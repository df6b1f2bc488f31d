package io.wgfabric.manager.client.model;

import io.wgfabric.api.node.DeviceConfig;
import org.jspecify.annotations.Nullable;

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
