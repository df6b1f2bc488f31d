package io.wgfabric.protocol.internal.crypto;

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
 * Selects the JCA provider for Ed25519 and ECDSA signatures. A provider installed by the application, such as a native
 * one, is preferred. Otherwise BouncyCastle's lightweight API is used, because the JDK's implementation needs far more
 * CPU. TLS is unaffected. Thread-safe.
 */
public final class SignatureProviderSelector {
    /** The JCA name of Ed25519 signatures (RFC 8032), called EdDSA in RFC 8037. */
    public static final String ED25519 = "Ed25519";

    static final String ECDSA = "SHA256withECDSA";

    /**
     * The size limit for messages passed to a native Ed25519 provider. It leaves room for a header. Such providers may
     * limit messages to 1 MiB, a netmap of about 2,700 members.
     */
    private static final int NATIVE_LIMIT_BYTES = 900 << 10;

    private static final String JDK_PROVIDER = "SunEC";

    /** The DER prefix of an Ed25519 SubjectPublicKeyInfo (RFC 8410 section 4). */
    private static final byte[] ED25519_PREFIX = HexFormat.of().parseHex("302a300506032b6570032100");

    private static final Provider LIGHTWEIGHT = new LightweightProvider();

    static {
        // Registered with the lowest priority, so it is used only when requested by name, as jose4j must do.
        Security.addProvider(LIGHTWEIGHT);
    }

    private SignatureProviderSelector() {}

    /** Returns the fastest available provider for {@link #ED25519} or {@link #ECDSA}. */
    static Provider provider(String algorithm) {
        try {
            Provider preferred = Signature.getInstance(algorithm).getProvider();
            return preferred.getName().equals(JDK_PROVIDER) ? LIGHTWEIGHT : preferred;
        } catch (GeneralSecurityException e) {
            return LIGHTWEIGHT;
        }
    }

    private static Provider provider(int length) {
        return length < NATIVE_LIMIT_BYTES ? provider(ED25519) : LIGHTWEIGHT;
    }

    /** Returns a new Ed25519 {@code Signature} for a message of the given length in bytes. It is not thread-safe. */
    public static Signature ed25519(int length) {
        try {
            return Signature.getInstance(ED25519, provider(length));
        } catch (GeneralSecurityException e) {
            throw new CryptoException("this Java runtime does not support Ed25519", e);
        }
    }

    static Signature ecdsa() throws NoSuchAlgorithmException {
        return Signature.getInstance(ECDSA, provider(ECDSA));
    }

    /** Returns a jose4j context that selects the fastest EdDSA provider for short messages. */
    public static ProviderContext joseContext() {
        return joseContext(0);
    }

    /** Returns a jose4j context that selects the fastest EdDSA provider for a message of the given length in bytes. */
    public static ProviderContext joseContext(int length) {
        ProviderContext context = new ProviderContext();
        context.getSuppliedKeyProviderContext()
                .setSignatureProvider(provider(length).getName());
        return context;
    }

    /** A JCA provider of Ed25519 and ECDSA signatures. It accepts keys from any provider. */
    private static final class LightweightProvider extends Provider {
        private static final long serialVersionUID = 1L;

        LightweightProvider() {
            super("WireGuardFabric", "1", "BouncyCastle's lightweight signatures");
            register(ED25519, List.of("EdDSA"), Ed25519Signer::new);
            register(ECDSA, List.of(), () -> new DSADigestSigner(new ECDSASigner(), new SHA256Digest()));
        }

        private void register(String algorithm, List<String> aliases, Supplier<Signer> signers) {
            putService(new Service(this, "Signature", algorithm, LightweightSignature.class.getName(), aliases, null) {
                @Override
                public Object newInstance(@Nullable Object parameter) {
                    return new LightweightSignature(signers.get());
                }
            });
        }
    }

    private static final class LightweightSignature extends SignatureSpi {
        private final Signer signer;

        LightweightSignature(Signer signer) {
            this.signer = signer;
        }

        private interface KeyDecoder {
            CipherParameters decode(byte[] encoded) throws IOException;
        }

        private void init(boolean forSigning, Key key, KeyDecoder decoder) throws InvalidKeyException {
            try {
                signer.init(forSigning, decoder.decode(key.getEncoded()));
            } catch (IOException | RuntimeException e) {
                throw new InvalidKeyException("key is invalid for this signature algorithm", e);
            }
        }

        /**
         * Decodes a public key. Ed25519 keys bypass BouncyCastle's key factory, whose class loading slows agent
         * startup.
         */
        private static CipherParameters decodePublicKey(byte[] encoded) throws IOException {
            int prefix = ED25519_PREFIX.length;
            boolean ed25519 = encoded.length == prefix + Ed25519PublicKeyParameters.KEY_SIZE
                    && Arrays.equals(encoded, 0, prefix, ED25519_PREFIX, 0, prefix);
            return ed25519 ? new Ed25519PublicKeyParameters(encoded, prefix) : PublicKeyFactory.createKey(encoded);
        }

        @Override
        protected void engineInitVerify(PublicKey key) throws InvalidKeyException {
            init(false, key, LightweightSignature::decodePublicKey);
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
        protected void engineUpdate(byte[] bytes, int offset, int length) {
            signer.update(bytes, offset, length);
        }

        @Override
        protected byte[] engineSign() throws SignatureException {
            try {
                return signer.generateSignature();
            } catch (org.bouncycastle.crypto.CryptoException | RuntimeException e) {
                throw new SignatureException("failed to generate signature", e);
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
