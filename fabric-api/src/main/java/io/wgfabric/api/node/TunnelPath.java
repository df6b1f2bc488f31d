package io.wgfabric.api.node;

import java.util.Locale;

/** How a node's packets currently reach a peer. */
public enum TunnelPath {
    /** There is no traffic. The first packet sets up a path. */
    IDLE,
    DIRECT,
    /** Through a manager's relay, encrypted end to end. */
    RELAYED,
    /** Through a hub, which decrypts the packets. */
    HUB,
    UNREACHABLE;

    /** Returns the lowercase name that the REST API, the CLI and metrics use. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns whether the path is in use and delivers packets. */
    public boolean isConnected() {
        return this != IDLE && this != UNREACHABLE;
    }
}
