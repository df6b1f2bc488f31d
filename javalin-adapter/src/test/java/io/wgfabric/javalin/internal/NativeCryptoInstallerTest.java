package io.wgfabric.javalin.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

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
import io.wgfabric.protocol.internal.crypto.NativeCryptoInstaller;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapDelta;
import io.wgfabric.protocol.internal.netmap.NetmapSigner;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.netmap.NetmapWithDigest;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.netmap.VerifiedNetmap;
import java.nio.ByteBuffer;
import java.security.KeyPair;
import java.security.Provider;
import java.security.Security;
import java.security.Signature;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class NativeCryptoInstallerTest {
    private static final byte[] MESSAGE = {1, 2, 3};

    private static final ClusterId CLUSTER = ClusterId.of(7);

    /** The number of nodes in the test netmap. It makes the netmap too large for the native crypto provider to sign. */
    private static final int NODE_COUNT = 4_000;

    @BeforeEach
    void install() {
        assumeTrue(Set.of("amd64", "aarch64").contains(System.getProperty("os.arch"))
                && System.getProperty("os.name").equals("Linux"));
        assertTrue(NativeCryptoInstaller.install());
    }

    /** Managers with and without the native crypto provider must accept each other's signatures. */
    @Test
    void nativeAndJdkSignaturesInteroperate() throws Exception {
        Provider nativeProvider = Security.getProviders()[0];
        Provider jdkProvider = Security.getProvider("SunEC");
        for (String algorithm : Set.of("SHA256withECDSA", "Ed25519")) {
            KeyPair keyPair = algorithm.equals("Ed25519") ? KeyPairs.generateEd25519() : KeyPairs.generateP256();
            assertEquals(
                    nativeProvider,
                    Signature.getInstance(algorithm, nativeProvider.getName()).getProvider());
            assertTrue(verify(algorithm, jdkProvider, keyPair, sign(algorithm, nativeProvider, keyPair)));
            assertTrue(verify(algorithm, nativeProvider, keyPair, sign(algorithm, jdkProvider, keyPair)));
        }
    }

    @Test
    void signsAndVerifiesLargeNetmap() {
        Instant now = Instant.now();
        CertificateAuthority ca = CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), now);
        KeyPair keyPair = KeyPairs.generateEd25519();
        NetmapSigner signer = new NetmapSigner(
                keyPair.getPrivate(), ca.issueNetmapSigner(CLUSTER, 1, keyPair.getPublic(), now), ca.certificate());
        List<Prefix> pools = List.of(Prefix.parse("100.64.0.0/16"));
        List<Netmap.Member> members =
                IntStream.range(0, NODE_COUNT).mapToObj(i -> member(i)).toList();
        Netmap netmap = new Netmap(CLUSTER, 1, new Revision(1), Netmap.DEFAULT_MTU, pools, members);

        String signed = signer.sign(netmap);

        assertTrue(
                signed.length() > 1 << 20,
                "the signed netmap should exceed 1 MiB, but has " + signed.length() + " characters");
        NetmapVerifier verifier =
                new NetmapVerifier(CLUSTER, () -> TrustBundle.of(ca.certificate()), InstantSource.system());
        assertEquals(netmap, verifier.verify(signed));

        Netmap empty = new Netmap(CLUSTER, 1, new Revision(0), Netmap.DEFAULT_MTU, netmap.pools(), List.of());
        String delta = signer.sign(NetmapDelta.between(NetmapWithDigest.of(empty), NetmapWithDigest.of(netmap)))
                .line();
        assertTrue(
                delta.length() > 1 << 20,
                "the signed delta should exceed 1 MiB, but has " + delta.length() + " characters");
        VerifiedNetmap base = verifier.verify(new SignedNetmap(signer.sign(empty), List.of()), 0);
        assertEquals(
                NODE_COUNT,
                verifier.applyDelta(base, delta, 0).netmap().members().size());
    }

    private static Netmap.Member member(int number) {
        return new Netmap.Member(
                NodeId.of(number),
                new NodeName("peer-" + number),
                NodeRole.PEER,
                List.of(Address.parse("100.64." + number / 250 + "." + (1 + number % 250))),
                new NodePublicKeys(key(2 * number), key(2 * number + 1)),
                new NodeEndpoints(List.of(Address.parse("192.0.2.17")), 51820, 51821),
                null,
                null);
    }

    private static PublicKey key(int number) {
        return PublicKey.of(
                ByteBuffer.allocate(PublicKey.BYTES).putInt(number + 1).array());
    }

    private static byte[] sign(String algorithm, Provider provider, KeyPair keyPair) throws Exception {
        Signature signature = Signature.getInstance(algorithm, provider);
        signature.initSign(keyPair.getPrivate());
        signature.update(MESSAGE);
        return signature.sign();
    }

    private static boolean verify(String algorithm, Provider provider, KeyPair keyPair, byte[] signed)
            throws Exception {
        Signature signature = Signature.getInstance(algorithm, provider);
        signature.initVerify(keyPair.getPublic());
        signature.update(MESSAGE);
        return signature.verify(signed);
    }
}
