package io.wgfabric.core.internal.replica;

/** The cause of a halt after a majority of the voters contradicted this replica. The message says how to recover. */
public final class ReplicaDivergedException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    ReplicaDivergedException(String message) {
        super(message);
    }
}
