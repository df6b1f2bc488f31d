package io.wgfabric.scale.agents;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapSigner;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.netmap.PublishedNetmap;
import io.wgfabric.protocol.internal.netmap.VerifiedNetmap;
import java.security.KeyPair;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;

final class NetmapVersionTest {
    private static final ClusterId CLUSTER = ClusterId.of(7);

    private final CertificateAuthority ca =
            CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), Instant.now());
    private final NetmapVerifier verifier =
            new NetmapVerifier(CLUSTER, () -> TrustBundle.of(ca.certificate()), InstantSource.system());

    private NetmapSigner signer() {
        KeyPair keyPair = KeyPairs.generateEd25519();
        return new NetmapSigner(
                keyPair.getPrivate(),
                ca.issueNetmapSigner(CLUSTER, 1, keyPair.getPublic(), Instant.now()),
                ca.certificate());
    }

    private static Netmap netmap(long revision, int mtu) {
        return new Netmap(CLUSTER, 3, new Revision(revision), mtu, List.of(Prefix.parse("100.64.0.0/16")), List.of());
    }

    @Test
    void matchesVerifiedNetmap() {
        NetmapSigner signer = signer();
        PublishedNetmap published = PublishedNetmap.of(netmap(41, 1420), signer);
        VerifiedNetmap verified = verifier.verify(published.signed(), 1);
        assertEquals(new NetmapVersion(3, 41, verified.signer()), NetmapVersion.of(published.signed()));
        assertEquals(
                "?epoch=3&revision=41&signer=" + verified.signer(),
                NetmapVersion.of(published.signed()).toQueryString());

        PublishedNetmap next = published.next(netmap(45, 1400), signer);
        assertEquals(1, next.signed().deltas().size());
        assertEquals(new NetmapVersion(3, 45, verified.signer()), NetmapVersion.of(next.signed()));
        assertEquals(
                NetmapVersion.of(next.signed()),
                NetmapVersion.of(published.signed())
                        .afterDelta(next.signed().deltas().get(0)));
    }

    @Test
    void queryOmitsMissingVersionAndSigner() {
        assertEquals("", NetmapVersion.NONE.toQueryString());
        assertEquals(
                "?epoch=1&revision=2",
                new NetmapVersion(1, 2, "s").withoutSigner().toQueryString());
    }

    @Test
    void rejectsMalformedDelta() {
        assertThrows(CryptoException.class, () -> NetmapVersion.NONE.afterDelta("{\"ping\":4}"));
    }
}
