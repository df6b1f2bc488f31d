package io.wgfabric.protocol.internal.crypto;

import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;

/**
 * An immutable 32-byte WireGuard pre-shared key (PSK). As in WireGuard, all zeros means no key. It is compared in
 * constant time, and {@code toString} does not reveal it.
 */
public final class PresharedKey {
    public static final int BYTES = 32;

    /** The all-zero key, which means that no PSK is used. */
    public static final PresharedKey NONE = new PresharedKey(new byte[BYTES]);

    private final byte[] bytes;

    private PresharedKey(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Creates a key from a copy of exactly 32 bytes. */
    public static PresharedKey of(byte[] bytes) {
        if (bytes.length != BYTES) {
            throw new IllegalArgumentException("pre-shared key must be 32 bytes, got " + bytes.length);
        }
        return new PresharedKey(bytes.clone());
    }

    public boolean isNone() {
        return equals(NONE);
    }

    /** Returns a copy of the key bytes, which the caller must zero. */
    public byte[] secretBytes() {
        return bytes.clone();
    }

    /** Returns the key as 64 lowercase ASCII hex digits for the UAPI. The caller must zero the array. */
    public byte[] secretHex() {
        return toHex(bytes);
    }

    static byte[] toHex(byte[] bytes) {
        byte[] hex = new byte[2 * BYTES];
        for (int i = 0; i < BYTES; i++) {
            hex[2 * i] = (byte) Character.forDigit((bytes[i] >> 4) & 0xf, 16);
            hex[2 * i + 1] = (byte) Character.forDigit(bytes[i] & 0xf, 16);
        }
        return hex;
    }

    /** Parses a key from the ASCII hex digits at {@code start}. */
    public static PresharedKey fromHex(byte[] text, int start) {
        byte[] key = new byte[BYTES];
        for (int i = 0; i < BYTES; i++) {
            key[i] = (byte)
                    (Character.digit(text[start + 2 * i], 16) << 4 | Character.digit(text[start + 2 * i + 1], 16));
        }
        return new PresharedKey(key);
    }

    /** Returns the key as 44 ASCII Base64 characters for {@code wg}. The caller must zero the array. */
    public byte[] secretBase64() {
        return Base64.getEncoder().encode(bytes);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof PresharedKey key && MessageDigest.isEqual(bytes, key.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return isNone() ? "none" : "PresharedKey(…)";
    }
}
