package io.wgfabric.api.nodes;

import io.wgfabric.api.common.TextEnum;

/**
 * Identifies one of a node's two WireGuard interfaces. Traffic normally uses {@link #MAIN}. While either end of a
 * tunnel rotates its keys, the tunnel moves to {@link #SPARE} and back so that no packets are lost.
 */
public enum InterfaceSlot implements TextEnum {
    MAIN,
    SPARE;

    public InterfaceSlot other() {
        return this == MAIN ? SPARE : MAIN;
    }
}
