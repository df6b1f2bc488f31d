package io.wgfabric.core.netmap;

import io.wgfabric.core.codec.Json;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.crypto.Signatures;
import io.wgfabric.core.crypto.TrustBundle;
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
 * Signs netmaps as JWS (RFC 7515) with EdDSA. The header carries the signer's certificate ({@code x5c}, section 4.1.6),
 * so that somebody who has the authority's pin can verify it with nothing else. Deltas carry no certificate: they
 * follow a netmap of the same signer. Thread-safe.
 */
public final class NetmapSigner {
    static final String TYPE = "wgfabric-netmap+jws";

    private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();

    private final PrivateKey key;

    /** The encoded header of all netmaps; with its certificates it is longer than a spoke's netmap. */
    private final String header;

    private final String id;
    private final String deltaHeader;
    private final LongAdder signatures = new LongAdder();

    public NetmapSigner(PrivateKey key, X509Certificate signer, X509Certificate authority) {
        this(key, signer, TrustBundle.of(authority));
    }

    /** @param authorities sent along as far as the signer's certificate leads to them */
    public NetmapSigner(PrivateKey key, X509Certificate signer, TrustBundle authorities) {
        this.key = key;
        JsonWebSignature jws = new JsonWebSignature();
        jws.setHeader("typ", TYPE);
        jws.setAlgorithmHeaderValue(AlgorithmIdentifiers.EDDSA);
        jws.setCertificateChainHeaderValue(Stream.concat(Stream.of(signer), authorities.issuerChain(signer).stream())
                .toArray(X509Certificate[]::new));
        header = jws.getHeaders().getEncodedHeader();
        id = SignedDelta.thumbprint(signer);
        deltaHeader = SignedDelta.header(id);
    }

    /** Returns the thumbprint of the signer's certificate, {@code x5t#S256}. */
    public String id() {
        return id;
    }

    /** Returns the number of signatures that it has made. */
    public long signatures() {
        return signatures.sum();
    }

    /** Signs a netmap, in the compact serialization (section 7.1). */
    public String sign(Netmap netmap) {
        signatures.increment();
        byte[] payload = Json.mapper().writeValueAsString(netmap).getBytes(StandardCharsets.UTF_8);
        String input = header + "." + BASE64.encodeToString(payload);
        try {
            Signature signature = Signatures.ed25519(input.length());
            signature.initSign(key);
            signature.update(input.getBytes(StandardCharsets.US_ASCII));
            return input + "." + BASE64.encodeToString(signature.sign());
        } catch (GeneralSecurityException e) {
            throw new CryptoException("the configuration cannot be signed", e);
        }
    }

    public SignedDelta sign(NetmapDelta delta) {
        signatures.increment();
        return SignedDelta.sign(Json.mapper().writeValueAsString(delta), deltaHeader, key);
    }
}
