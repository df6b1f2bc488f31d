package io.wgfabric.agent.internal.paths;

import io.wgfabric.api.common.TextEnum;

/** The phase of the connection to a peer. */
public enum PathPhase implements TextEnum {
    /** No traffic. Nothing is sent, and WireGuard's endpoint for the peer is the agent. */
    IDLE,
    /** The agent holds WireGuard's packets while it looks for a path. */
    CONNECTING,
    /** WireGuard sends straight to the peer, without the agent. */
    DIRECT,
    /** The agent passes WireGuard's packets to a relay. */
    RELAYED,
    /** There is traffic, but no path responds. */
    UNREACHABLE
}
