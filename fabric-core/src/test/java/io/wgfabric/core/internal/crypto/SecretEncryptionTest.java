package io.wgfabric.core.internal.crypto;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the encryption of secrets. Only the right key may decrypt them, and stored ciphertexts must stay readable. */
class SecretEncryptionTest {
    private static final byte[] SECRET = "a key of thirty-two bytes, as is".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] PASSPHRASE = "correct horse".getBytes(StandardCharsets.US_ASCII);

    @Test
    void managerUnwrapsItsOwnKey() {
        ManagerEncryptionKey key = ManagerEncryptionKey.generate();
        Bytes wrapped = ManagerEncryptionKey.wrap(key.publicKey(), "for m1", SECRET);

        assertArrayEquals(SECRET, ManagerEncryptionKey.of(key.secretBytes()).unwrap("for m1", wrapped));
        assertEquals(key.publicKey(), ManagerEncryptionKey.of(key.secretBytes()).publicKey());
        assertNotEquals(wrapped, ManagerEncryptionKey.wrap(key.publicKey(), "for m1", SECRET));
    }

    @Test
    void unwrapRejectsWrongManagerPurposeOrBytes() {
        ManagerEncryptionKey key = ManagerEncryptionKey.generate();
        Bytes wrapped = ManagerEncryptionKey.wrap(key.publicKey(), "for m1", SECRET);

        assertThrows(
                CryptoException.class, () -> ManagerEncryptionKey.generate().unwrap("for m1", wrapped));
        assertThrows(CryptoException.class, () -> key.unwrap("for m2", wrapped));
        byte[] bytes = wrapped.toArray();
        for (int i = 0; i < bytes.length; i++) {
            byte[] altered = bytes.clone();
            altered[i] ^= 1;
            assertThrows(CryptoException.class, () -> key.unwrap("for m1", Bytes.of(altered)), "modified byte " + i);
            byte[] truncated = Arrays.copyOf(bytes, i);
            assertThrows(
                    CryptoException.class, () -> key.unwrap("for m1", Bytes.of(truncated)), "truncated to length " + i);
        }
    }

    @Test
    void rejectsInvalidP256Keys() {
        byte[] point = ManagerEncryptionKey.generate().publicKey().toArray();
        point[64] ^= 1;

        assertThrows(CryptoException.class, () -> ManagerEncryptionKey.wrap(Bytes.of(point), "x", SECRET));
        assertThrows(CryptoException.class, () -> ManagerEncryptionKey.wrap(Bytes.of(new byte[65]), "x", SECRET));
        assertThrows(CryptoException.class, () -> ManagerEncryptionKey.of(new byte[32]));
        assertThrows(CryptoException.class, () -> ManagerEncryptionKey.of(new byte[31]));
    }

    @Test
    @Tag("slow")
    void decryptsOnlyWithCorrectPassphrase() {
        PassphraseCipher cipher = PassphraseCipher.create(PASSPHRASE);
        PassphraseCipher.EncryptedSecret encrypted = cipher.encrypt(SECRET);

        assertArrayEquals(SECRET, cipher.decrypt(encrypted));
        assertArrayEquals(SECRET, PassphraseCipher.of(encrypted, PASSPHRASE).decrypt(encrypted));
        byte[] wrong = "correct house".getBytes(StandardCharsets.US_ASCII);
        CryptoException thrown = assertThrows(
                CryptoException.class,
                () -> PassphraseCipher.of(encrypted, wrong).decrypt(encrypted));
        assertEquals("the passphrase is wrong", thrown.getMessage());
        assertFalse(Arrays.equals(encrypted.nonce(), cipher.encrypt(SECRET).nonce()));
    }

    @Test
    void enforcesPassphraseLength() {
        assertThrows(CryptoException.class, () -> PassphraseCipher.create(new byte[7]));
        assertThrows(CryptoException.class, () -> PassphraseCipher.create(new byte[1025]));
    }

    @ParameterizedTest
    @CsvSource({
        "2000000,3,4,16",
        "65536,99,4,16",
        "65536,3,99,16",
        "65536,0,4,16",
        "65536,3,0,16",
        "8,3,4,16",
        "65536,3,4,8",
        "65536,3,4,99",
        "-1,3,4,16"
    })
    void rejectsInvalidArgon2ParametersBeforeDerivingKey(int memory, int passes, int lanes, int salt) {
        PassphraseCipher.EncryptedSecret invalid =
                new PassphraseCipher.EncryptedSecret(new byte[salt], memory, passes, lanes, new byte[12], new byte[48]);

        CryptoException thrown = assertThrows(CryptoException.class, () -> PassphraseCipher.of(invalid, PASSPHRASE));
        assertTrue(String.valueOf(thrown.getMessage()).contains("corrupt"));
    }

    @Test
    void decryptsStoredCiphertexts() {
        byte[] seed = new byte[32];
        Arrays.fill(seed, (byte) 7);
        assertArrayEquals(SECRET, new SecretCipher(seed).unseal("token-key", Bytes.parseHex(SEALED)));
        assertArrayEquals(SECRET, ManagerEncryptionKey.of(seed).unwrap("for m1", Bytes.parseHex(WRAPPED)));
        PassphraseCipher.EncryptedSecret encrypted = new PassphraseCipher.EncryptedSecret(
                new byte[16], 256, 1, 2, new byte[12], HexFormat.of().parseHex(LOCKED));
        assertArrayEquals(SECRET, PassphraseCipher.of(encrypted, PASSPHRASE).decrypt(encrypted));
    }

    private static final String SEALED =
            "01f8a0b4b82d9c21d9760d9da696533d843f241674da7d1338f1fb1dcf8de6482bbeb8d94e726de48feee4eb7b16310f351a1e6efdb5e876f60d362952";

    private static final String WRAPPED =
            "0104bbe1b084f6ce8d462fa7f12a38702815642ff6f24ab29b946ac106018c5426af586e798c7e613c9a86eaafd5cce8ff182317233aeaa877a34fe34ec7b5076b35eb8216bacc34c5648ed2e38fc4942a3baabb973f5235cc95fd159a16d82c6e38eecf5a4c89680584c894307d90bb1095";

    private static final String LOCKED =
            "887f01f8c249310d0031536d37a8015ac4ce66cd19f2c1ed8c407f4ad2e0d661cf1517292485caa0914f5c6c8a017a9f";
}
