package io.wgfabric.api.node;

/**
 * Identifies one of a node's two WireGuard interfaces. Traffic normally uses {@link #MAIN}. While either end of a
 * tunnel rotates its keys, the tunnel moves to {@link #SPARE} and back so that no packets are lost.
 */
public enum InterfaceSlot {
    MAIN,
    SPARE;

    public InterfaceSlot other() {
        return this == MAIN ? SPARE : MAIN;
    }
}
