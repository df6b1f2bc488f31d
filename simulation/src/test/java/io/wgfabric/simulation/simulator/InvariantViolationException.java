package io.wgfabric.simulation.simulator;

/** Thrown when the simulator detects an invariant violation. */
public final class InvariantViolationException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    InvariantViolationException(String message) {
        super(message);
    }

    InvariantViolationException(String message, Throwable cause) {
        super(message, cause);
    }

    static void check(boolean condition, String message) {
        if (!condition) {
            throw new InvariantViolationException(message);
        }
    }
}
