package io.wgfabric.scale.agents;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapSigner;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.netmap.PublishedNetmap;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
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
    void agreesWithTheVerifier() {
        NetmapSigner signer = signer();
        SignedNetmap signed = PublishedNetmap.of(netmap(41, 1420), signer)
                .next(netmap(42, 1400), signer)
                .signed();

        assertEquals(1, signed.deltas().size());
        assertEquals(NetmapVersion.of(verifier.verify(signed, 1)), NetmapVersion.of(signed, verifier));
    }
}
