package io.wgfabric.protocol.internal.netmap;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.StateVersion;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * A netmap whose signature has been verified, together with its signer. That signer's deltas may be applied to it. Only
 * {@link NetmapVerifier} creates instances.
 */
public final class VerifiedNetmap {
    private final NetmapWithDigest digested;
    private final List<X509Certificate> chain;
    private final int generation;
    private final String signer;
    private final String header;

    VerifiedNetmap(NetmapWithDigest digested, List<X509Certificate> chain, int generation) {
        this(digested, chain, generation, SignedNetmapDelta.thumbprint(chain.get(0)));
    }

    private VerifiedNetmap(NetmapWithDigest digested, List<X509Certificate> chain, int generation, String signer) {
        this.digested = digested;
        this.chain = List.copyOf(chain);
        this.generation = generation;
        this.signer = signer;
        header = SignedNetmapDelta.header(signer);
    }

    VerifiedNetmap with(NetmapWithDigest next) {
        return new VerifiedNetmap(next, chain, generation, signer);
    }

    NetmapWithDigest digested() {
        return digested;
    }

    public Netmap netmap() {
        return digested.netmap();
    }

    public StateVersion stateVersion() {
        return netmap().stateVersion();
    }

    public Bytes digest() {
        return digested.digest();
    }

    /** Returns the {@code x5t#S256} thumbprint of the signer's certificate. */
    public String signer() {
        return signer;
    }

    List<X509Certificate> chain() {
        return chain;
    }

    /** Returns the version (generation) of the key that signed this netmap. */
    int generation() {
        return generation;
    }

    String header() {
        return header;
    }
}
