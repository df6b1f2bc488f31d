package io.wgfabric.simulation;

/** Thrown when an operation on a test cluster fails. The message is a single line suitable for users. */
public class TestClusterException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public TestClusterException(String message) {
        super(message);
    }

    public TestClusterException(String message, Throwable cause) {
        super(message, cause);
    }

    public final String message() {
        return String.valueOf(getMessage());
    }
}
