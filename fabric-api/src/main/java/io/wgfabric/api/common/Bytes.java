package io.wgfabric.api.common;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * An immutable byte string with value equality, used for hashes, certificates and ciphertext. Must not hold plaintext
 * secrets, because {@link #toString} prints the content.
 */
public final class Bytes {
    private final byte[] array;

    private Bytes(byte[] array) {
        this.array = array;
    }

    /** Returns a byte string that holds a copy of the array. */
    public static Bytes of(byte[] array) {
        return new Bytes(array.clone());
    }

    /** Returns the SHA-256 (FIPS 180-4) of the concatenated arrays. */
    public static Bytes sha256(byte[]... parts) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            for (byte[] part : parts) {
                digest.update(part);
            }
            return new Bytes(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("required algorithm SHA-256 is not available in this Java runtime", e);
        }
    }

    public static Bytes parseHex(String hex) {
        return new Bytes(HexFormat.of().parseHex(hex));
    }

    public int length() {
        return array.length;
    }

    /** Returns a copy of the bytes. */
    public byte[] toArray() {
        return array.clone();
    }

    public String hex() {
        return HexFormat.of().formatHex(array);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Bytes bytes && Arrays.equals(array, bytes.array);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(array);
    }

    /** Returns the bytes in hexadecimal, truncated after 32 bytes. */
    @Override
    public String toString() {
        return array.length <= 32 ? hex() : HexFormat.of().formatHex(array, 0, 32) + "…";
    }
}
