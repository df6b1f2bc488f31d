package io.wgfabric.api.node;

/**
 * Identifies one of a node's two WireGuard interfaces: the main one, or the spare used for key rotation. Traffic
 * normally uses {@link #MAIN}. While either node of a pair rotates its keys, the pair moves to {@link #SPARE} and back
 * so that no packets are lost.
 */
public enum InterfaceSlot {
    MAIN,
    SPARE;

    public InterfaceSlot other() {
        return this == MAIN ? SPARE : MAIN;
    }
}
