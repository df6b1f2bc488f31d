package io.wgfabric.core.internal.fuzz;

import static org.junit.jupiter.api.Assertions.fail;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.core.internal.machine.OfflineStateLoader;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.CaPin;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.JoinToken;
import io.wgfabric.protocol.internal.crypto.JoinTokenCodec;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapDelta;
import io.wgfabric.protocol.internal.netmap.NetmapSigner;
import io.wgfabric.protocol.internal.netmap.NetmapWithDigest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The stored set of valid inputs that the fuzz tests mutate. They were signed once with discarded keys, so that a seed
 * mutates the same bytes on every run. Regenerate them with {@code -Dfuzz.corpus.write=true} after a format change.
 *
 * @param tokenKey the SubjectPublicKeyInfo of the key that signed the token
 * @param delta a delta from the netmap that releases one node from quarantine and removes another
 */
record FuzzCorpus(
        Bytes token,
        Bytes tokenKey,
        Bytes request,
        Bytes certificate,
        Bytes signerCertificate,
        Bytes caCertificate,
        Bytes netmap,
        Bytes delta) {
    /** The creation time of all corpus entries. */
    static final Instant TIME = TestStateMachine.START;

    static final ClusterId CLUSTER = ClusterId.of(1);

    private static final Path FILE = Path.of("src/test/resources/fuzz/corpus.json");

    static FuzzCorpus read() {
        try {
            if (Boolean.getBoolean("fuzz.corpus.write")) {
                Files.createDirectories(FILE.getParent());
                Files.writeString(FILE, Json.mapper().writeValueAsString(generate()) + "\n");
                fail("created " + FILE + "; commit it and run again without -Dfuzz.corpus.write");
            }
            return Json.mapper().readValue(Files.readAllBytes(FILE), FuzzCorpus.class);
        } catch (IOException e) {
            throw new AssertionError("cannot read " + FILE + "; generate it with -Dfuzz.corpus.write=true", e);
        }
    }

    private static FuzzCorpus generate() {
        KeyPair caPair = KeyPairs.generateP256();
        KeyPair tokenPair = KeyPairs.generateEd25519();
        KeyPair netmapPair = KeyPairs.generateEd25519();
        KeyPair nodePair = KeyPairs.generateP256();
        CertificateAuthority ca = CertificateAuthority.create(CLUSTER, caPair, TIME);
        JoinToken token = new JoinToken(
                CLUSTER,
                TokenId.of(5),
                NodeRole.PEER,
                TIME,
                TIME.plus(Duration.ofHours(1)),
                CaPin.of(ca.certificate()),
                List.of("m1.example.net:7443", "192.0.2.1:7443"),
                List.of(),
                false);
        String signed = new JoinTokenCodec(CLUSTER, tokenPair.getPrivate(), tokenPair.getPublic()).sign(token);
        var signer = ca.issueNetmapSigner(CLUSTER, 1, netmapPair.getPublic(), TIME);
        NetmapSigner netmaps = new NetmapSigner(netmapPair.getPrivate(), signer, ca.certificate());
        Netmap netmap =
                Netmap.of(OfflineStateLoader.viewOf(FuzzTargets.state())).orElseThrow();
        Netmap later =
                Netmap.of(OfflineStateLoader.viewOf(FuzzTargets.laterState())).orElseThrow();
        NetmapDelta delta = NetmapDelta.between(NetmapWithDigest.of(netmap), NetmapWithDigest.of(later));
        return new FuzzCorpus(
                ascii(signed),
                Bytes.of(tokenPair.getPublic().getEncoded()),
                Certificates.createCsr(nodePair),
                Certificates.encode(ca.issueNode(
                        nodePair.getPublic(), new NodeIdentity(CLUSTER, NodeRole.PEER, NodeId.of(9)), TIME)),
                Certificates.encode(signer),
                Certificates.encode(ca.certificate()),
                ascii(netmaps.sign(netmap)),
                ascii(netmaps.sign(delta).line()));
    }

    private static Bytes ascii(String text) {
        return Bytes.of(text.getBytes(StandardCharsets.US_ASCII));
    }
}
