package io.wgfabric.manager.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.wgfabric.api.Address;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeKeys;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.PublicKey;
import io.wgfabric.api.Revision;
import io.wgfabric.api.Role;
import io.wgfabric.core.crypto.CertificateAuthority;
import io.wgfabric.core.crypto.KeyPairs;
import io.wgfabric.core.crypto.TrustBundle;
import io.wgfabric.core.netmap.DigestedNetmap;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.NetmapDelta;
import io.wgfabric.core.netmap.NetmapSigner;
import io.wgfabric.core.netmap.NetmapVerifier;
import io.wgfabric.core.netmap.SignedNetmap;
import io.wgfabric.core.netmap.VerifiedNetmap;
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
import org.junit.jupiter.api.Test;

class NativeCryptoTest {
    private static final byte[] TEXT = {1, 2, 3};

    private static final ClusterId CLUSTER = ClusterId.of(7);

    /** The number of nodes with which a full configuration is longer than what a native provider signs. */
    private static final int MANY = 4_000;

    @BeforeEach
    void install() {
        assumeTrue(Set.of("amd64", "aarch64").contains(System.getProperty("os.arch"))
                && System.getProperty("os.name").equals("Linux"));
        assertTrue(NativeCrypto.install());
    }

    /**
     * Java's own and the native provider must accept each other's signatures, or a cluster with both would fall apart.
     */
    @Test
    void whatItSignsJavaVerifiesAndTheOtherWayRound() throws Exception {
        Provider fast = Security.getProviders()[0];
        Provider own = Security.getProvider("SunEC");
        for (String algorithm : Set.of("SHA256withECDSA", "Ed25519")) {
            KeyPair pair = algorithm.equals("Ed25519") ? KeyPairs.generateEd25519() : KeyPairs.generateP256();
            assertEquals(fast, Signature.getInstance(algorithm, fast.getName()).getProvider());
            assertTrue(verify(algorithm, own, pair, sign(algorithm, fast, pair)));
            assertTrue(verify(algorithm, fast, pair, sign(algorithm, own, pair)));
        }
    }

    @Test
    void aConfigurationOfThousandsIsSignedAndVerified() {
        Instant now = Instant.now();
        CertificateAuthority authority = CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), now);
        KeyPair pair = KeyPairs.generateEd25519();
        NetmapSigner signer = new NetmapSigner(
                pair.getPrivate(),
                authority.issueNetmapSigner(CLUSTER, 1, pair.getPublic(), now),
                authority.certificate());
        Netmap netmap = new Netmap(
                CLUSTER,
                1,
                new Revision(1),
                Netmap.DEFAULT_MTU,
                List.of(Prefix.parse("100.64.0.0/16")),
                IntStream.range(0, MANY).mapToObj(NativeCryptoTest::member).toList());

        String signed = signer.sign(netmap);

        assertTrue(signed.length() > 1 << 20, signed.length() + " characters");
        NetmapVerifier verifier =
                new NetmapVerifier(CLUSTER, () -> TrustBundle.of(authority.certificate()), InstantSource.system());
        assertEquals(netmap, verifier.verify(signed));

        Netmap first = new Netmap(CLUSTER, 1, new Revision(0), Netmap.DEFAULT_MTU, netmap.pools(), List.of());
        String delta = signer.sign(NetmapDelta.between(DigestedNetmap.of(first), DigestedNetmap.of(netmap)))
                .line();
        assertTrue(delta.length() > 1 << 20, delta.length() + " characters");
        VerifiedNetmap had = verifier.verify(new SignedNetmap(signer.sign(first), List.of()), 0);
        assertEquals(MANY, verifier.applyDelta(had, delta, 0).netmap().members().size());
    }

    private static Netmap.Member member(int number) {
        return new Netmap.Member(
                NodeId.of(number),
                new NodeName("peer-" + number),
                Role.PEER,
                List.of(Address.parse("100.64." + number / 250 + "." + (1 + number % 250))),
                new NodeKeys(key(2 * number), key(2 * number + 1)),
                new NodeEndpoints(List.of(Address.parse("192.0.2.17")), 51820, 51821),
                Instant.EPOCH,
                null,
                null);
    }

    private static PublicKey key(int number) {
        return PublicKey.of(
                ByteBuffer.allocate(PublicKey.BYTES).putInt(number + 1).array());
    }

    private static byte[] sign(String algorithm, Provider provider, KeyPair pair) throws Exception {
        Signature signature = Signature.getInstance(algorithm, provider);
        signature.initSign(pair.getPrivate());
        signature.update(TEXT);
        return signature.sign();
    }

    private static boolean verify(String algorithm, Provider provider, KeyPair pair, byte[] signed) throws Exception {
        Signature signature = Signature.getInstance(algorithm, provider);
        signature.initVerify(pair.getPublic());
        signature.update(TEXT);
        return signature.verify(signed);
    }
}
