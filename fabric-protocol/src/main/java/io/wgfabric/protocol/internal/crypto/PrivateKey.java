package io.wgfabric.protocol.internal.crypto;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.net.PublicKey;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import org.bouncycastle.math.ec.rfc7748.X25519;

/**
 * A WireGuard private key: a clamped 32-byte Curve25519 scalar (RFC 7748 section 5). It is compared in constant time,
 * and {@code toString} does not reveal it. After {@link #wipe}, only the public key remains available.
 */
public final class PrivateKey {
    public static final int BYTES = 32;

    private final byte[] bytes;
    private final PublicKey publicKey;
    private volatile boolean wiped;

    private PrivateKey(byte[] clamped) {
        this.bytes = clamped;
        byte[] point = new byte[BYTES];
        X25519.generatePublicKey(clamped, 0, point, 0);
        this.publicKey = PublicKey.of(point);
    }

    public static PrivateKey generate(SecureRandom random) {
        byte[] bytes = new byte[BYTES];
        random.nextBytes(bytes);
        return new PrivateKey(clamp(bytes));
    }

    /** Creates a key from a clamped copy of exactly 32 bytes (RFC 7748 section 5). */
    public static PrivateKey of(byte[] bytes) {
        if (bytes.length != BYTES) {
            throw new IllegalArgumentException("private key must be 32 bytes, got " + bytes.length);
        }
        return new PrivateKey(clamp(bytes.clone()));
    }

    private static byte[] clamp(byte[] bytes) {
        bytes[0] &= (byte) 0xf8;
        bytes[BYTES - 1] = (byte) ((bytes[BYTES - 1] & 0x7f) | 0x40);
        return bytes;
    }

    /** Compares this key in constant time with raw key bytes read from an interface. */
    public boolean matches(byte[] secret) {
        return MessageDigest.isEqual(bytes, secret);
    }

    public PublicKey publicKey() {
        return publicKey;
    }

    /** Returns the X25519 shared secret with a peer, or empty if its key has a low order (RFC 7748 section 6.1). */
    public Optional<Bytes> agreeWith(PublicKey peer) {
        byte[] scalar = secretBytes();
        byte[] secret = new byte[BYTES];
        try {
            return X25519.calculateAgreement(scalar, 0, peer.bytes(), 0, secret, 0)
                    ? Optional.of(Bytes.of(secret))
                    : Optional.empty();
        } finally {
            Arrays.fill(scalar, (byte) 0);
            Arrays.fill(secret, (byte) 0);
        }
    }

    /** Returns a copy of the key bytes, which the caller must zero. Throws if the key was wiped. */
    public byte[] secretBytes() {
        byte[] copy = bytes.clone();
        if (wiped) {
            throw new IllegalStateException("private key has been wiped from memory and can no longer be used");
        }
        return copy;
    }

    /** Returns the key as 64 lowercase ASCII hex digits for the UAPI. The caller must zero the array. */
    public byte[] secretHex() {
        byte[] raw = secretBytes();
        byte[] hex = PresharedKey.toHex(raw);
        Arrays.fill(raw, (byte) 0);
        return hex;
    }

    /** Returns the key as 44 ASCII Base64 characters for {@code wg}. The caller must zero the array. */
    public byte[] secretBase64() {
        byte[] raw = secretBytes();
        byte[] text = Base64.getEncoder().encode(raw);
        Arrays.fill(raw, (byte) 0);
        return text;
    }

    /** Zeroes the key bytes, which makes the key unusable. Idempotent. */
    public void wipe() {
        wiped = true;
        Arrays.fill(bytes, (byte) 0);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof PrivateKey key
                && MessageDigest.isEqual(bytes, key.bytes)
                && publicKey.equals(key.publicKey);
    }

    /** Returns the hash code of the public key, which reveals nothing about the secret. */
    @Override
    public int hashCode() {
        return publicKey.hashCode();
    }

    @Override
    public String toString() {
        return "PrivateKey(…)";
    }
}
