package io.wgfabric.core.netmap;

/**
 * Thrown when a delta does not apply to the node's current netmap. The current netmap remains valid, and the node needs
 * a full one to catch up.
 */
public final class NetmapGapException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public NetmapGapException(String message) {
        super(message);
    }
}
