package io.wgfabric.simulation.simulator;

/**
 * Thrown to crash a simulated process immediately. It extends {@code Error} so that production code does not catch it
 * by accident.
 */
final class SimulatedCrashError extends Error {
    private static final long serialVersionUID = 1L;

    SimulatedCrashError() {
        super("crash", null, false, false);
    }
}
