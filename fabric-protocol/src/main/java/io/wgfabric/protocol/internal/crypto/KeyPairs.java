package io.wgfabric.protocol.internal.crypto;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;

/** Generates and decodes signing keys: ECDSA P-256 for certificates and TLS, and Ed25519 (RFC 8032) for JWS. */
public final class KeyPairs {
    private KeyPairs() {}

    public static KeyPair generateP256() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"), new SecureRandom());
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new CryptoException("this Java runtime cannot generate P-256 keys", e);
        }
    }

    public static KeyPair generateEd25519() {
        try {
            return KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new CryptoException("this Java runtime cannot generate Ed25519 keys", e);
        }
    }

    /** Decodes a DER-encoded PKCS #8 private key (RFC 5958). */
    public static PrivateKey decodePrivate(String algorithm, byte[] pkcs8) {
        try {
            return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
        } catch (GeneralSecurityException e) {
            throw new CryptoException("invalid " + algorithm + " private key", e);
        }
    }

    /** Decodes a DER-encoded SubjectPublicKeyInfo (RFC 5280 section 4.1). */
    public static PublicKey decodePublic(String algorithm, byte[] spki) {
        try {
            return KeyFactory.getInstance(algorithm).generatePublic(new X509EncodedKeySpec(spki));
        } catch (GeneralSecurityException | IndexOutOfBoundsException e) {
            throw new CryptoException("invalid " + algorithm + " public key", e);
        }
    }
}
