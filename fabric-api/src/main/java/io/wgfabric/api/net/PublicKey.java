package io.wgfabric.api.net;

import java.util.Arrays;
import java.util.Base64;

/**
 * A WireGuard public key: a 32-byte Curve25519 point (RFC 7748 section 5). Its text form is 44 characters of Base64, as
 * printed by {@code wg}. Immutable.
 */
public final class PublicKey implements Comparable<PublicKey> {
    public static final int BYTES = 32;

    private static final int TEXT_LENGTH = 44;

    private final byte[] bytes;

    private PublicKey(byte[] bytes) {
        this.bytes = bytes;
    }

    /**
     * Returns the key with the given bytes, which are copied.
     *
     * @throws IllegalArgumentException if there are not exactly 32 bytes, or all are zero
     */
    public static PublicKey of(byte[] bytes) {
        if (bytes.length != BYTES) {
            throw new IllegalArgumentException("public key must be 32 bytes, got " + bytes.length);
        }
        if (Arrays.equals(bytes, new byte[BYTES])) {
            throw new IllegalArgumentException("public key must not be all zeros");
        }
        return new PublicKey(bytes.clone());
    }

    /**
     * Parses a Base64-encoded key.
     *
     * @throws IllegalArgumentException if the text is not the canonical Base64 encoding of a valid key
     */
    public static PublicKey parse(String text) {
        if (text.length() != TEXT_LENGTH) {
            throw new IllegalArgumentException("invalid public key: expected 44 characters of Base64");
        }
        byte[] decoded = Base64.getDecoder().decode(text);
        PublicKey key = of(decoded);
        if (!key.toString().equals(text)) {
            throw new IllegalArgumentException("invalid public key: Base64 encoding is not canonical");
        }
        return key;
    }

    /** Returns a copy of the 32 bytes. */
    public byte[] bytes() {
        return bytes.clone();
    }

    @Override
    public int compareTo(PublicKey other) {
        return Arrays.compareUnsigned(bytes, other.bytes);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof PublicKey key && Arrays.equals(bytes, key.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return Base64.getEncoder().encodeToString(bytes);
    }
}
