package io.wgfabric.core.internal.state;

import io.wgfabric.api.common.NodeId;

/** The stored names of the secrets that the commands of several features delete. */
public final class SecretNames {
    /** The name of the secret that stores the WireGuard private key for serving agentless clients. */
    public static final String GATEWAY_KEY = "gateway-key";

    private SecretNames() {}

    /** Returns the name of the cluster secret that holds a device's pre-shared key. */
    public static String devicePsk(NodeId device) {
        return "device-key-" + device;
    }
}
