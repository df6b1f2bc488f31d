package io.wgfabric.simulation.machine;

/**
 * Thrown when an operation of the test kit fails. The message is a single line suitable for users. Whether a retry can
 * succeed depends on the cause.
 */
public class TestClusterException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public TestClusterException(String message) {
        super(message);
    }

    public TestClusterException(String message, Throwable cause) {
        super(message, cause);
    }

    /** Returns the message, which is never null. */
    public final String message() {
        return String.valueOf(getMessage());
    }
}
