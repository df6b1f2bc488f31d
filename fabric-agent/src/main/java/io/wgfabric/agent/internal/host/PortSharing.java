package io.wgfabric.agent.internal.host;

/** How the agent sends and receives on WireGuard's UDP ports. */
public enum PortSharing {

    /** The host's firewall translates between WireGuard's ports and the agent's. */
    TRANSLATED,
    /** The WireGuard process forwards the agent's datagrams, which it exchanges with the agent over loopback. */
    FORWARDED
}
