package io.wgfabric.protocol.internal.netmap;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.CaPin;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.SignatureProviderSelector;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jws.JsonWebSignature;

/**
 * Signs netmaps as JWS (RFC 7515) with EdDSA. The header carries the signer's certificate chain ({@code x5c}, section
 * 4.1.6), so the CA pin suffices for verification. Deltas carry no certificate, because they follow a netmap from the
 * same signer. Thread-safe.
 */
public final class NetmapSigner {
    static final String TYPE = "wgfabric-netmap+jws";

    private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();

    private final PrivateKey key;

    /** The encoded JWS header. It is cached because its certificates can make it larger than the payload. */
    private final String header;

    private final String id;
    private final TrustBundle trustBundle;
    private final X509Certificate certificate;
    private final String deltaHeader;
    private final LongAdder signatureCount = new LongAdder();

    public NetmapSigner(PrivateKey key, X509Certificate signer, X509Certificate ca) {
        this(key, signer, TrustBundle.of(ca));
    }

    public NetmapSigner(PrivateKey key, X509Certificate signer, TrustBundle trustBundle) {
        this.key = key;
        this.trustBundle = trustBundle;
        certificate = signer;
        JsonWebSignature jws = new JsonWebSignature();
        jws.setHeader("typ", TYPE);
        jws.setAlgorithmHeaderValue(AlgorithmIdentifiers.EDDSA);
        jws.setCertificateChainHeaderValue(Stream.concat(Stream.of(signer), trustBundle.issuerChain(signer).stream())
                .toArray(X509Certificate[]::new));
        header = jws.getHeaders().getEncodedHeader();
        id = SignedNetmapDelta.thumbprint(signer);
        deltaHeader = SignedNetmapDelta.header(id);
    }

    /** Returns the {@code x5t#S256} thumbprint of the signer's certificate. */
    public String id() {
        return id;
    }

    /** Returns the pin of the CA that issued the signer's certificate. */
    public Bytes caPin() {
        return CaPin.of(trustBundle.issuerChain(certificate).get(0));
    }

    public long signatureCount() {
        return signatureCount.sum();
    }

    /** Signs a netmap and returns the JWS compact serialization (RFC 7515 section 7.1). */
    public String sign(Netmap netmap) {
        return sign(Json.mapper().writeValueAsString(netmap).getBytes(StandardCharsets.UTF_8));
    }

    String sign(byte[] payload) {
        signatureCount.increment();
        String input = header + "." + BASE64.encodeToString(payload);
        try {
            Signature signature = SignatureProviderSelector.ed25519(input.length());
            signature.initSign(key);
            signature.update(input.getBytes(StandardCharsets.US_ASCII));
            return input + "." + BASE64.encodeToString(signature.sign());
        } catch (GeneralSecurityException e) {
            throw new CryptoException("cannot sign the netmap", e);
        }
    }

    public SignedNetmapDelta sign(NetmapDelta delta) {
        signatureCount.increment();
        return SignedNetmapDelta.sign(Json.mapper().writeValueAsString(delta), deltaHeader, key);
    }
}
