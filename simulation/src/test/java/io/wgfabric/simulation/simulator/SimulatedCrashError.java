package io.wgfabric.simulation.simulator;

/** Crashes a simulated process. It is an {@code Error} so that production code does not catch it by accident. */
final class SimulatedCrashError extends Error {
    private static final long serialVersionUID = 1L;

    SimulatedCrashError() {
        super("crash", null, false, false);
    }
}
