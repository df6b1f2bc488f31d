package io.wgfabric.protocol.internal.crypto;

/** Thrown when a key, certificate, signature or ciphertext is unusable. The message never contains a secret. */
public final class CryptoException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public CryptoException(String message, Throwable cause) {
        super(message, cause);
    }

    public CryptoException(String message) {
        super(message);
    }
}
