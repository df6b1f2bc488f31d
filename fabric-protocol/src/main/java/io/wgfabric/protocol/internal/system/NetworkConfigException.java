package io.wgfabric.protocol.internal.system;

/**
 * Thrown when a change to the host's network configuration fails or times out. The message is one line that states the
 * problem and the remedy. It is always safe to read the state again and retry, which succeeds once the cause is fixed.
 */
public class NetworkConfigException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public NetworkConfigException(String message) {
        super(message);
    }

    public NetworkConfigException(String message, Throwable cause) {
        super(message, cause);
    }
}
