package io.wgfabric.protocol.internal.crypto;

import io.wgfabric.api.common.Bytes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encrypts (seals) and decrypts the secrets in the replicated state. Logs, snapshots and backups therefore contain only
 * ciphertext. Uses AES-256-GCM (NIST SP 800-38D) with a random 96-bit nonce. The secret's name is the associated data,
 * which prevents swapping secrets. Thread-safe.
 */
public final class SecretCipher {
    /** The length of the key that encrypts the cluster's secrets (the sealing key), in bytes. */
    public static final int KEY_BYTES = 32;

    private static final byte VERSION = 1;
    private static final int FINGERPRINT_BYTES = 8;
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BITS = 128;

    private final SecretKeySpec key;
    private final SecureRandom random = new SecureRandom();

    /** Creates a cipher with a copy of the given 32-byte AES key. */
    public SecretCipher(byte[] key) {
        if (key.length != KEY_BYTES) {
            throw new CryptoException(
                    "the sealing key, which encrypts cluster secrets, must be " + KEY_BYTES + " bytes");
        }
        this.key = new SecretKeySpec(key, "AES");
    }

    public static byte[] generateKey() {
        byte[] key = new byte[KEY_BYTES];
        new SecureRandom().nextBytes(key);
        return key;
    }

    /** Returns a cipher whose key is derived from this one for the given purpose (HKDF, RFC 5869). */
    public SecretCipher derive(String purpose) {
        return new SecretCipher(deriveKey(purpose));
    }

    /** Returns the key of {@link #derive}. */
    public byte[] deriveKey(String purpose) {
        return hkdf(purpose, KEY_BYTES);
    }

    /** Returns a fingerprint that identifies the encryption key without revealing it. */
    public String fingerprint() {
        return Bytes.of(hkdf("fingerprint", FINGERPRINT_BYTES)).hex();
    }

    private byte[] hkdf(String purpose, int length) {
        return Hkdf.derive(key.getEncoded(), "wgfabric " + purpose, length);
    }

    public Bytes seal(String name, byte[] secret) {
        byte[] nonce = new byte[NONCE_BYTES];
        random.nextBytes(nonce);
        byte[] ciphertext = crypt(Cipher.ENCRYPT_MODE, nonce, name, secret);
        ByteBuffer out = ByteBuffer.allocate(1 + NONCE_BYTES + ciphertext.length);
        return Bytes.of(out.put(VERSION).put(nonce).put(ciphertext).array());
    }

    /** Decrypts a secret. Throws {@link CryptoException} if the key or name is wrong or the data was modified. */
    public byte[] unseal(String name, Bytes sealed) {
        byte[] in = sealed.toArray();
        if (in.length < 1 + NONCE_BYTES + TAG_BITS / 8 || in[0] != VERSION) {
            throw new CryptoException("encrypted cluster secret '" + name + "' is corrupt");
        }
        byte[] nonce = Arrays.copyOfRange(in, 1, 1 + NONCE_BYTES);
        return crypt(Cipher.DECRYPT_MODE, nonce, name, Arrays.copyOfRange(in, 1 + NONCE_BYTES, in.length));
    }

    private byte[] crypt(int mode, byte[] nonce, String name, byte[] input) {
        try {
            Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
            cipher.init(mode, key, new GCMParameterSpec(TAG_BITS, nonce));
            cipher.updateAAD(name.getBytes(StandardCharsets.UTF_8));
            return cipher.doFinal(input);
        } catch (GeneralSecurityException e) {
            throw new CryptoException(
                    "cannot decrypt secret '" + name + "': the encryption key (sealing.key) is wrong for this cluster",
                    e);
        }
    }

    @Override
    public String toString() {
        return "SecretCipher";
    }
}
