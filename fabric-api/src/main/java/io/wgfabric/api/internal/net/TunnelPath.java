package io.wgfabric.api.internal.net;

import io.wgfabric.api.common.TextEnum;

/** How a node's packets currently reach a peer. */
public enum TunnelPath implements TextEnum {
    /** There is no traffic. The first packet sets up a path. */
    IDLE,
    DIRECT,
    /** Through a manager's relay, encrypted end to end. */
    RELAYED,
    /** Through a hub, which decrypts the packets. */
    HUB,
    UNREACHABLE;

    /** Returns whether the path is in use and delivers packets. */
    public boolean isConnected() {
        return this != IDLE && this != UNREACHABLE;
    }
}
