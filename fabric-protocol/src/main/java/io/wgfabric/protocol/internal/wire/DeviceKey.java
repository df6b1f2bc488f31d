package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.devices.DeviceTunnelOptions;
import org.jspecify.annotations.Nullable;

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
