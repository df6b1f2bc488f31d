package io.wgfabric.core.internal.crypto;

import io.wgfabric.protocol.internal.crypto.CryptoException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.crypto.generators.Argon2BytesGenerator;
import org.bouncycastle.crypto.params.Argon2Parameters;

/**
 * Encrypts secrets with AES-256-GCM under a key derived from a passphrase by Argon2id (RFC 9106). The Argon2 parameters
 * are the associated data. The derived key is retained, so that a changed secret can be encrypted without the
 * passphrase. Thread-safe.
 */
public final class PassphraseCipher {
    public static final int MIN_PASSPHRASE_BYTES = 8;
    public static final int MAX_PASSPHRASE_BYTES = 1024;

    private static final int SALT_BYTES = 16;
    private static final int MAX_SALT_BYTES = 64;
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BITS = 128;
    private static final int KEY_BYTES = 32;

    /** The Argon2 memory cost. 64 MiB, 3 passes and 4 lanes is the second recommendation of RFC 9106 section 4. */
    private static final int MEMORY_KIB = 64 << 10;

    private static final int ITERATIONS = 3;
    private static final int PARALLELISM = 4;

    /**
     * The maximum Argon2 memory cost accepted from a key file. It keeps a corrupt file from exhausting the host's
     * memory.
     */
    private static final int MAX_MEMORY_KIB = 1 << 20;

    private static final int MAX_ITERATIONS = 16;
    private static final int MAX_PARALLELISM = 16;

    /** An encrypted secret with the public parameters needed to decrypt it. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record EncryptedSecret(
            byte[] salt, int memoryKib, int iterations, int parallelism, byte[] nonce, byte[] ciphertext) {
        void validate() {
            if (salt == null || nonce == null || ciphertext == null) {
                throw new CryptoException("key file is corrupt: a field is missing");
            }
            boolean valid = salt.length >= SALT_BYTES
                    && salt.length <= MAX_SALT_BYTES
                    && parallelism >= 1
                    && parallelism <= MAX_PARALLELISM
                    && memoryKib >= 8 * parallelism
                    && memoryKib <= MAX_MEMORY_KIB
                    && iterations >= 1
                    && iterations <= MAX_ITERATIONS
                    && nonce.length == NONCE_BYTES
                    && ciphertext.length >= TAG_BITS / 8;
            if (!valid) {
                throw new CryptoException("key file is corrupt or exceeds the Argon2id limits of "
                        + MAX_MEMORY_KIB / 1024 + " MiB and " + MAX_ITERATIONS + " passes");
            }
        }
    }

    private final SecretKeySpec key;
    private final byte[] salt;
    private final int memoryKib;
    private final int iterations;
    private final int parallelism;

    private PassphraseCipher(byte[] passphrase, byte[] salt, int memoryKib, int iterations, int parallelism) {
        this.salt = salt;
        this.memoryKib = memoryKib;
        this.iterations = iterations;
        this.parallelism = parallelism;
        byte[] derived = new byte[KEY_BYTES];
        Argon2BytesGenerator generator = new Argon2BytesGenerator();
        generator.init(new Argon2Parameters.Builder(Argon2Parameters.ARGON2_id)
                .withVersion(Argon2Parameters.ARGON2_VERSION_13)
                .withSalt(salt)
                .withMemoryAsKB(memoryKib)
                .withIterations(iterations)
                .withParallelism(parallelism)
                .build());
        generator.generateBytes(passphrase, derived);
        key = new SecretKeySpec(derived, "AES");
        Arrays.fill(derived, (byte) 0);
    }

    /** Creates a cipher with a new random salt. Throws {@link CryptoException} if the passphrase length is invalid. */
    public static PassphraseCipher create(byte[] passphrase) {
        if (passphrase.length < MIN_PASSPHRASE_BYTES || passphrase.length > MAX_PASSPHRASE_BYTES) {
            throw new CryptoException(
                    "passphrase must be " + MIN_PASSPHRASE_BYTES + " to " + MAX_PASSPHRASE_BYTES + " bytes");
        }
        byte[] salt = new byte[SALT_BYTES];
        new SecureRandom().nextBytes(salt);
        return new PassphraseCipher(passphrase, salt, MEMORY_KIB, ITERATIONS, PARALLELISM);
    }

    /** Recreates the cipher that encrypted a secret. Throws {@link CryptoException} for invalid parameters. */
    public static PassphraseCipher of(EncryptedSecret encrypted, byte[] passphrase) {
        encrypted.validate();
        return new PassphraseCipher(
                passphrase, encrypted.salt(), encrypted.memoryKib(), encrypted.iterations(), encrypted.parallelism());
    }

    public EncryptedSecret encrypt(byte[] secret) {
        byte[] nonce = new byte[NONCE_BYTES];
        new SecureRandom().nextBytes(nonce);
        try {
            return new EncryptedSecret(
                    salt, memoryKib, iterations, parallelism, nonce, crypt(Cipher.ENCRYPT_MODE, nonce, secret));
        } catch (GeneralSecurityException e) {
            throw new CryptoException("this Java runtime does not support AES-GCM", e);
        }
    }

    /** Decrypts a secret, or throws {@link CryptoException} if the passphrase is wrong. The caller must wipe it. */
    public byte[] decrypt(EncryptedSecret encrypted) {
        encrypted.validate();
        try {
            return crypt(Cipher.DECRYPT_MODE, encrypted.nonce(), encrypted.ciphertext());
        } catch (GeneralSecurityException e) {
            throw new CryptoException("the passphrase is wrong", e);
        }
    }

    private byte[] crypt(int mode, byte[] nonce, byte[] input) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(mode, key, new GCMParameterSpec(TAG_BITS, nonce));
        cipher.updateAAD(ByteBuffer.allocate(salt.length + 3 * Integer.BYTES)
                .put(salt)
                .putInt(memoryKib)
                .putInt(iterations)
                .putInt(parallelism)
                .flip());
        return cipher.doFinal(input);
    }

    @Override
    public String toString() {
        return "PassphraseCipher";
    }
}
