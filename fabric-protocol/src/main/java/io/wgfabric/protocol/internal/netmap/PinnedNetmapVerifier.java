package io.wgfabric.protocol.internal.netmap;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.protocol.internal.crypto.CaPin;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a sequence of full netmaps, starting from only a CA pin. The first netmap must carry the pinned CA in its
 * header. Each verified netmap then determines the CAs and signing keys that are trusted for the next. Immutable.
 */
public final class PinnedNetmapVerifier {
    /**
     * A verified netmap.
     *
     * @param next the verifier for the netmap that follows it
     */
    public record Result(Netmap netmap, PinnedNetmapVerifier next) {}

    private record Trust(ClusterId cluster, TrustBundle bundle, int minSignerGeneration) {}

    private final Bytes pin;
    private final InstantSource clock;

    /** Null until a netmap has been verified. */
    private final @Nullable Trust trust;

    public PinnedNetmapVerifier(Bytes pin, InstantSource clock) {
        this(pin, clock, null);
    }

    private PinnedNetmapVerifier(Bytes pin, InstantSource clock, @Nullable Trust trust) {
        this.pin = pin;
        this.clock = clock;
        this.trust = trust;
    }

    /** Returns the pin of the CA that issued the last netmap's signing certificate, or the initial pin. */
    public Bytes pin() {
        return pin;
    }

    /** Verifies a compact JWS, or throws {@link CryptoException}. */
    public Result verify(String compact) {
        try {
            Trust current = trust == null ? trustPinnedCa(NetmapVerifier.unverifiedChain(compact)) : trust;
            NetmapVerifier verifier = new NetmapVerifier(current.cluster(), current::bundle, clock);
            VerifiedNetmap verified = verifier.verify(SignedNetmap.of(compact), current.minSignerGeneration());
            Netmap netmap = verified.netmap();
            TrustBundle bundle = verifier.trustBundleAfter(netmap);
            X509Certificate issuer = bundle.issuer(verified.chain().toArray(X509Certificate[]::new), clock.instant());
            Trust next = new Trust(
                    current.cluster(), bundle, Math.max(current.minSignerGeneration(), netmap.minSignerGeneration()));
            return new Result(netmap, new PinnedNetmapVerifier(CaPin.of(issuer), clock, next));
        } catch (CertificateException | IllegalArgumentException e) {
            throw new CryptoException("netmap has an invalid certificate chain", e);
        }
    }

    private Trust trustPinnedCa(List<X509Certificate> chain) {
        X509Certificate ca = CaPin.find(pin, chain)
                .orElseThrow(() -> new CryptoException("netmap is not signed under the pinned CA; "
                        + "it belongs to another cluster, or the pin predates a CA rotation"));
        ClusterId cluster = CertificateAuthority.netmapSignerCluster(chain.get(0))
                .orElseThrow(() -> new CryptoException("netmap has no signing certificate"));
        return new Trust(cluster, TrustBundle.of(ca), 1);
    }
}
