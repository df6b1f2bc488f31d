package io.wgfabric.protocol.internal.crypto;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.Security;
import java.security.Signature;
import java.security.SignatureException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the selected signature provider and the JDK's provider verify each other's signatures. */
class SignatureProviderSelectorTest {
    private static final byte[] MESSAGE = "a configuration".getBytes(StandardCharsets.UTF_8);

    @ParameterizedTest
    @ValueSource(strings = {SignatureProviderSelector.ED25519, SignatureProviderSelector.ECDSA})
    void interoperatesWithJdkProvider(String algorithm) throws GeneralSecurityException {
        KeyPair keys = keys(algorithm);
        Provider jdk = Security.getProvider("SunEC");
        Provider selected = SignatureProviderSelector.provider(algorithm);

        assertNotEquals(jdk, selected);
        assertTrue(verify(jdk, algorithm, keys, MESSAGE, sign(selected, algorithm, keys)));
        assertTrue(verify(selected, algorithm, keys, MESSAGE, sign(jdk, algorithm, keys)));
    }

    @ParameterizedTest
    @ValueSource(strings = {SignatureProviderSelector.ED25519, SignatureProviderSelector.ECDSA})
    void rejectsModifiedMessageOrSignature(String algorithm) throws GeneralSecurityException {
        KeyPair keys = keys(algorithm);
        Provider selected = SignatureProviderSelector.provider(algorithm);
        byte[] signature = sign(selected, algorithm, keys);
        byte[] altered = signature.clone();
        altered[altered.length - 1] ^= 1;

        assertFalse(verify(selected, algorithm, keys, "another".getBytes(StandardCharsets.UTF_8), signature));
        assertFalse(verify(selected, algorithm, keys, MESSAGE, altered));
        assertFalse(verify(selected, algorithm, keys(algorithm), MESSAGE, signature));
        for (byte[] malformed : new byte[][] {{}, {1, 2, 3}, new byte[64], new byte[1000]}) {
            assertFalse(isAccepted(selected, algorithm, keys, malformed));
        }
    }

    @ParameterizedTest
    @CsvSource({
        SignatureProviderSelector.ED25519 + "," + SignatureProviderSelector.ECDSA,
        SignatureProviderSelector.ECDSA + "," + SignatureProviderSelector.ED25519
    })
    void rejectsKeyOfWrongAlgorithm(String algorithm, String keyAlgorithm) throws GeneralSecurityException {
        KeyPair keys = keys(keyAlgorithm);
        Signature signature = Signature.getInstance(algorithm, SignatureProviderSelector.provider(algorithm));

        assertThrows(InvalidKeyException.class, () -> signature.initSign(keys.getPrivate()));
        assertThrows(InvalidKeyException.class, () -> signature.initVerify(keys.getPublic()));
    }

    /** Verifies that using this library does not change an application's default JCA providers. */
    @Test
    void doesNotChangeDefaultProvider() throws GeneralSecurityException {
        SignatureProviderSelector.ed25519(0);

        for (String algorithm : List.of(SignatureProviderSelector.ED25519, SignatureProviderSelector.ECDSA)) {
            assertEquals("SunEC", Signature.getInstance(algorithm).getProvider().getName());
        }
    }

    private static KeyPair keys(String algorithm) throws GeneralSecurityException {
        if (algorithm.equals(SignatureProviderSelector.ED25519)) {
            return KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
        }
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(256);
        return generator.generateKeyPair();
    }

    private static byte[] sign(Provider provider, String algorithm, KeyPair keys) throws GeneralSecurityException {
        Signature signature = Signature.getInstance(algorithm, provider);
        signature.initSign(keys.getPrivate());
        signature.update(MESSAGE);
        return signature.sign();
    }

    private static boolean verify(Provider provider, String algorithm, KeyPair keys, byte[] message, byte[] signature)
            throws GeneralSecurityException {
        Signature verification = Signature.getInstance(algorithm, provider);
        verification.initVerify(keys.getPublic());
        verification.update(message);
        return verification.verify(signature);
    }

    private static boolean isAccepted(Provider provider, String algorithm, KeyPair keys, byte[] signature)
            throws GeneralSecurityException {
        try {
            return verify(provider, algorithm, keys, MESSAGE, signature);
        } catch (SignatureException e) {
            return false;
        }
    }
}
