package io.wgfabric.protocol.internal.crypto;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.security.InvalidKeyException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.SignatureException;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.operator.ContentSigner;

/**
 * Signs one certificate or CSR with ECDSA and SHA-256 (RFC 5758 section 3.2). It replaces BouncyCastle's signer, which
 * delays a joining agent by first building a table of all algorithms.
 */
final class EcdsaSigner implements ContentSigner {
    static final AlgorithmIdentifier ALGORITHM = new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA256);

    private final ByteArrayOutputStream content = new ByteArrayOutputStream();
    private final Signature signature;

    EcdsaSigner(Signature signature, PrivateKey key) throws InvalidKeyException {
        this.signature = signature;
        signature.initSign(key);
    }

    @Override
    public AlgorithmIdentifier getAlgorithmIdentifier() {
        return ALGORITHM;
    }

    @Override
    public OutputStream getOutputStream() {
        return content;
    }

    @Override
    public byte[] getSignature() {
        try {
            signature.update(content.toByteArray());
            return signature.sign();
        } catch (SignatureException e) {
            throw new CryptoException("cannot sign with this private key", e);
        }
    }
}
