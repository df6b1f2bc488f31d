package io.wgfabric.core.internal.codec;

/** Thrown when replicated data cannot be decoded. Retrying does not help, but upgrading may. */
public final class CodecException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public CodecException(String message, Throwable cause) {
        super(message, cause);
    }
}
