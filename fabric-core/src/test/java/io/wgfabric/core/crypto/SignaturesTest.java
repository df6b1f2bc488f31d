package io.wgfabric.core.crypto;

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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The signatures of the fabric agree with Java's own implementation, whichever of the two signed. */
class SignaturesTest {
    private static final byte[] TEXT = "a configuration".getBytes(StandardCharsets.UTF_8);

    @ParameterizedTest
    @ValueSource(strings = {Signatures.ED25519, Signatures.ECDSA})
    void agreesWithJavasOwn(String algorithm) throws GeneralSecurityException {
        KeyPair keys = keys(algorithm);
        Provider java = Security.getProvider("SunEC");
        Provider ours = Signatures.provider(algorithm);

        assertNotEquals(java, ours);
        assertTrue(verify(java, algorithm, keys, TEXT, sign(ours, algorithm, keys)));
        assertTrue(verify(ours, algorithm, keys, TEXT, sign(java, algorithm, keys)));
    }

    @ParameterizedTest
    @ValueSource(strings = {Signatures.ED25519, Signatures.ECDSA})
    void refusesWhatWasAltered(String algorithm) throws GeneralSecurityException {
        KeyPair keys = keys(algorithm);
        Provider ours = Signatures.provider(algorithm);
        byte[] signature = sign(ours, algorithm, keys);
        byte[] altered = signature.clone();
        altered[altered.length - 1] ^= 1;

        assertFalse(verify(ours, algorithm, keys, "another".getBytes(StandardCharsets.UTF_8), signature));
        assertFalse(verify(ours, algorithm, keys, TEXT, altered));
        assertFalse(verify(ours, algorithm, keys(algorithm), TEXT, signature));
        for (byte[] broken : new byte[][] {{}, {1, 2, 3}, new byte[64], new byte[1000]}) {
            assertFalse(isAccepted(ours, algorithm, keys, broken));
        }
    }

    @ParameterizedTest
    @CsvSource({Signatures.ED25519 + "," + Signatures.ECDSA, Signatures.ECDSA + "," + Signatures.ED25519})
    void refusesAKeyOfAnotherKind(String algorithm, String other) throws GeneralSecurityException {
        KeyPair keys = keys(other);
        Signature signature = Signature.getInstance(algorithm, Signatures.provider(algorithm));

        assertThrows(InvalidKeyException.class, () -> signature.initSign(keys.getPrivate()));
        assertThrows(InvalidKeyException.class, () -> signature.initVerify(keys.getPublic()));
    }

    /** An application that embeds the fabric keeps the cryptography that it had. */
    @Test
    void leavesTheApplicationsChoiceAlone() throws GeneralSecurityException {
        Signatures.ed25519(0);

        assertEquals(
                "SunEC", Signature.getInstance(Signatures.ED25519).getProvider().getName());
        assertEquals(
                "SunEC", Signature.getInstance(Signatures.ECDSA).getProvider().getName());
    }

    private static KeyPair keys(String algorithm) throws GeneralSecurityException {
        if (algorithm.equals(Signatures.ED25519)) {
            return KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
        }
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(256);
        return generator.generateKeyPair();
    }

    private static byte[] sign(Provider provider, String algorithm, KeyPair keys) throws GeneralSecurityException {
        Signature signature = Signature.getInstance(algorithm, provider);
        signature.initSign(keys.getPrivate());
        signature.update(TEXT);
        return signature.sign();
    }

    private static boolean verify(Provider provider, String algorithm, KeyPair keys, byte[] text, byte[] signature)
            throws GeneralSecurityException {
        Signature verification = Signature.getInstance(algorithm, provider);
        verification.initVerify(keys.getPublic());
        verification.update(text);
        return verification.verify(signature);
    }

    private static boolean isAccepted(Provider provider, String algorithm, KeyPair keys, byte[] signature)
            throws GeneralSecurityException {
        try {
            return verify(provider, algorithm, keys, TEXT, signature);
        } catch (SignatureException e) {
            return false;
        }
    }
}
