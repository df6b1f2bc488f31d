package io.wgfabric.api.node;

/**
 * One of a node's two WireGuard interfaces. Traffic normally uses {@link #MAIN}. While either node of a pair rotates
 * its keys, the pair moves to {@link #SPARE} and back so that no packets are lost.
 */
public enum InterfaceSlot {
    MAIN,
    SPARE;

    public InterfaceSlot other() {
        return this == MAIN ? SPARE : MAIN;
    }
}
