package io.wgfabric.core.crypto;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.InvalidParameterException;
import java.security.Key;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Security;
import java.security.Signature;
import java.security.SignatureException;
import java.security.SignatureSpi;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Supplier;
import org.bouncycastle.crypto.CipherParameters;
import org.bouncycastle.crypto.Signer;
import org.bouncycastle.crypto.digests.SHA256Digest;
import org.bouncycastle.crypto.params.Ed25519PublicKeyParameters;
import org.bouncycastle.crypto.signers.DSADigestSigner;
import org.bouncycastle.crypto.signers.ECDSASigner;
import org.bouncycastle.crypto.signers.Ed25519Signer;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.bouncycastle.crypto.util.PublicKeyFactory;
import org.jose4j.jca.ProviderContext;
import org.jspecify.annotations.Nullable;

/**
 * Chooses what makes and checks signatures of the two kinds that a fabric has. Where the application has a provider of
 * its own, such as a native one, that is used; else BouncyCastle's lightweight implementation is, since Java's own
 * needs five to ten times the processor. TLS is not concerned: there the JDK asks the providers that it has.
 * Thread-safe.
 */
public final class Signatures {
    /** The name of Ed25519 signatures (RFC 8032); RFC 8037 calls it EdDSA. */
    public static final String ED25519 = "Ed25519";

    /** ECDSA with SHA-256, on whatever curve the key is of. */
    static final String ECDSA = "SHA256withECDSA";

    /**
     * The length in bytes from which a native provider is not used, with room for a header. Ed25519 needs all of a text
     * at once, and such a provider may take no more than a mebibyte, which is a netmap of some 2,700 members.
     */
    private static final int LONG = 900 << 10;

    private static final String JAVA = "SunEC";

    /** The bytes before the key itself in an Ed25519 key's SubjectPublicKeyInfo (RFC 8410 section 4). */
    private static final byte[] ED25519_PREFIX = HexFormat.of().parseHex("302a300506032b6570032100");

    private static final Provider LIGHTWEIGHT = new Lightweight();

    static {
        // This provider is the last of all: nobody gets it who does not ask for it by name, as jose4j has to.
        Security.addProvider(LIGHTWEIGHT);
    }

    private Signatures() {}

    /** Returns the provider whose implementation of {@link #ED25519} or {@link #ECDSA} is the fastest here. */
    static Provider provider(String algorithm) {
        try {
            Provider first = Signature.getInstance(algorithm).getProvider();
            return first.getName().equals(JAVA) ? LIGHTWEIGHT : first;
        } catch (GeneralSecurityException e) {
            return LIGHTWEIGHT;
        }
    }

    private static Provider provider(int length) {
        return length < LONG ? provider(ED25519) : LIGHTWEIGHT;
    }

    /** Returns a new signature object for a text of this many bytes, to be used by one thread. */
    public static Signature ed25519(int length) {
        try {
            return Signature.getInstance(ED25519, provider(length));
        } catch (GeneralSecurityException e) {
            throw new CryptoException("this Java runtime has no Ed25519", e);
        }
    }

    /** Returns a new signature object of {@link #ECDSA}, to be used by one thread. */
    static Signature ecdsa() throws NoSuchAlgorithmException {
        return Signature.getInstance(ECDSA, provider(ECDSA));
    }

    /** Returns the context that tells jose4j to use the fastest provider for EdDSA of a short text. */
    public static ProviderContext jose() {
        return jose(0);
    }

    /** Returns that context for a text of this many bytes. */
    public static ProviderContext jose(int length) {
        ProviderContext context = new ProviderContext();
        context.getSuppliedKeyProviderContext()
                .setSignatureProvider(provider(length).getName());
        return context;
    }

    /** BouncyCastle's signatures behind Java's interfaces, for keys of any provider. */
    private static final class Lightweight extends Provider {
        private static final long serialVersionUID = 1L;

        Lightweight() {
            super("WireGuardFabric", "1", "BouncyCastle's lightweight signatures");
            offer(ED25519, List.of("EdDSA"), Ed25519Signer::new);
            offer(ECDSA, List.of(), () -> new DSADigestSigner(new ECDSASigner(), new SHA256Digest()));
        }

        private void offer(String algorithm, List<String> aliases, Supplier<Signer> signers) {
            putService(new Service(this, "Signature", algorithm, Signing.class.getName(), aliases, null) {
                @Override
                public Object newInstance(@Nullable Object parameter) {
                    return new Signing(signers.get());
                }
            });
        }
    }

    private static final class Signing extends SignatureSpi {
        private final Signer signer;

        Signing(Signer signer) {
            this.signer = signer;
        }

        private interface Reading {
            CipherParameters read(byte[] encoded) throws IOException;
        }

        private void init(boolean signs, Key key, Reading reading) throws InvalidKeyException {
            try {
                signer.init(signs, reading.read(key.getEncoded()));
            } catch (IOException | RuntimeException e) {
                throw new InvalidKeyException("no key of this algorithm", e);
            }
        }

        /**
         * Reads a public key, an Ed25519 key without BouncyCastle's factory: an agent that starts checks one signature,
         * and the factory loads half a hundred classes to tell keys apart.
         */
        private static CipherParameters verifyingKey(byte[] encoded) throws IOException {
            int prefix = ED25519_PREFIX.length;
            boolean ed25519 = encoded.length == prefix + Ed25519PublicKeyParameters.KEY_SIZE
                    && Arrays.equals(encoded, 0, prefix, ED25519_PREFIX, 0, prefix);
            return ed25519 ? new Ed25519PublicKeyParameters(encoded, prefix) : PublicKeyFactory.createKey(encoded);
        }

        @Override
        protected void engineInitVerify(PublicKey key) throws InvalidKeyException {
            init(false, key, Signing::verifyingKey);
        }

        @Override
        protected void engineInitSign(PrivateKey key) throws InvalidKeyException {
            init(true, key, PrivateKeyFactory::createKey);
        }

        @Override
        protected void engineUpdate(byte next) {
            signer.update(next);
        }

        @Override
        protected void engineUpdate(byte[] bytes, int from, int length) {
            signer.update(bytes, from, length);
        }

        @Override
        protected byte[] engineSign() throws SignatureException {
            try {
                return signer.generateSignature();
            } catch (org.bouncycastle.crypto.CryptoException | RuntimeException e) {
                throw new SignatureException("not signed", e);
            }
        }

        @Override
        protected boolean engineVerify(byte[] signature) {
            return signer.verifySignature(signature);
        }

        @Override
        @Deprecated
        protected void engineSetParameter(String name, Object value) {
            throw new InvalidParameterException(name);
        }

        @Override
        @Deprecated
        protected Object engineGetParameter(String name) {
            throw new InvalidParameterException(name);
        }
    }
}
