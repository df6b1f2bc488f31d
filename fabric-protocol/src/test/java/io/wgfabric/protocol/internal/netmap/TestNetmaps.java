package io.wgfabric.protocol.internal.netmap;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.security.KeyPair;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Creates netmaps, signers and verifiers for tests. */
final class TestNetmaps {
    static final ClusterId CLUSTER = ClusterId.of(7);
    static final Instant NOW = Instant.parse("2026-03-01T12:00:00.123456789Z");
    static final CertificateAuthority CA = CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), NOW);
    static final NetmapSigner SIGNER = signer(CLUSTER, 1, CA);

    private TestNetmaps() {}

    static NetmapSigner signer(ClusterId cluster, int generation, CertificateAuthority ca) {
        KeyPair keyPair = KeyPairs.generateEd25519();
        var certificate = ca.issueNetmapSigner(cluster, generation, keyPair.getPublic(), NOW);
        return new NetmapSigner(keyPair.getPrivate(), certificate, ca.certificate());
    }

    static NetmapVerifier verifier() {
        return new NetmapVerifier(CLUSTER, () -> TrustBundle.of(CA.certificate()), () -> NOW);
    }

    /** Creates a test node for a netmap. Its keys are derived from {@code number} and {@code version}. */
    static Member member(int number, int version) {
        return new Member(
                NodeId.of(number),
                new NodeName("peer-" + number),
                NodeRole.PEER,
                List.of(
                        Address.parse("100.64." + number / 250 + "." + (1 + number % 250)),
                        Address.parse("fd77:1::" + (1 + number))),
                new NodePublicKeys(key(number, version, 1), key(number, version, 2)),
                new NodeEndpoints(List.of(Address.parse("192.0.2.17")), 51820, 51821),
                null,
                null);
    }

    private static PublicKey key(int number, int version, int slot) {
        byte[] bytes = new byte[PublicKey.BYTES];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte) (31 * number + 7 * version + slot * 101 + i * 13);
        }
        return PublicKey.of(bytes);
    }

    static Netmap netmap(long revision, Stream<Member> members) {
        List<Prefix> pools = List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd77:1::/48"));
        List<Member> sorted = members.sorted(Comparator.comparing(Member::id)).toList();
        return new Netmap(CLUSTER, 1, new Revision(revision), Netmap.DEFAULT_MTU, pools, sorted);
    }

    /** Returns a full-mesh netmap with the given number of members. */
    static Netmap mesh(long revision, int members) {
        return netmap(revision, IntStream.range(0, members).mapToObj(number -> member(number, 0)));
    }
}
