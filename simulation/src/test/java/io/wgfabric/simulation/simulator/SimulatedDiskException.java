package io.wgfabric.simulation.simulator;

import java.io.IOException;

/** An injected disk I/O error. The affected member must halt and acknowledge nothing further. */
final class SimulatedDiskException extends IOException {
    private static final long serialVersionUID = 1L;

    SimulatedDiskException(String message) {
        super(message);
    }
}
