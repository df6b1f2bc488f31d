package io.wgfabric.protocol.internal.netmap;

/**
 * Thrown when an incremental update does not fit a node's current netmap. That netmap remains valid, but a full one is
 * needed.
 */
public final class MissedNetmapDeltaException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public MissedNetmapDeltaException(String message) {
        super(message);
    }
}
