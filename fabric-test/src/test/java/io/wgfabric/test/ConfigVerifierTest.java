package io.wgfabric.test;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.configs.NodeConfig;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.client.ConfigVerifier;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapSigner;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ConfigVerifierTest extends InMemoryFabricTestBase {
    private final NodeInfo box = join("box");
    private final Bytes pin = fabric.configs().caPin();
    private final ConfigVerifier verifier = new ConfigVerifier(pin, box.id(), clock);

    private static void assertInvalid(ConfigVerifier verifier, String message, String text) {
        assertFails(ProblemType.INVALID, message, () -> verifier.verify(text));
    }

    private void assertAcceptsCurrent(ConfigVerifier candidate) {
        NodeConfig config = config(box);
        NodeConfig verified = candidate.verify(config.signedText() + "\n");
        assertEquals(config, verified);
        assertEquals(config.peers(), verified.peers());
    }

    private static String encode(String json) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(json.getBytes(UTF_8));
    }

    @Test
    void acceptsSameOrNewerConfigurationOnly() {
        String older = config(box).signedText();
        assertAcceptsCurrent(verifier);
        join("other");
        assertAcceptsCurrent(verifier);
        assertAcceptsCurrent(verifier);
        assertInvalid(verifier, "older", older);
    }

    @Test
    void rejectsAlteredConfiguration() {
        String[] parts = config(box).signedText().split("\\.", -1);
        String payload = new String(Base64.getUrlDecoder().decode(parts[1]), UTF_8);
        parts[1] = encode(payload.replace("10.20.0.2", "10.20.0.3"));
        assertInvalid(verifier, "altered", String.join(".", parts));
        assertAcceptsCurrent(verifier);
    }

    @Test
    void rejectsMalformedText() {
        String text = config(box).signedText();
        String header = "{\"typ\":\"wgfabric-netmap+jws\",\"alg\":\"none\"%s}";
        for (String malformed : List.of(
                "",
                "a.b.c",
                text.substring(0, text.lastIndexOf('.') + 1),
                encode(header.formatted("")) + "..",
                encode(header.formatted(",\"x5c\":[]")) + "..",
                encode(header.formatted(",\"x5c\":[null,7]")) + "..")) {
            assertInvalid(verifier, "", malformed);
        }
        assertInvalid(verifier, "not Base64url", "header.payload.plain text");
    }

    @Test
    void rejectsConfigurationOfAnotherCluster() {
        try (Fabric other = InMemoryFabric.builder().pools(POOL).clock(clock).startAs("shop")) {
            new TestPeer("box").join(other);
            String foreign = other.configs().get("box").signedText();
            assertInvalid(verifier, "another cluster", foreign);
            assertAcceptsCurrent(verifier);
            assertInvalid(verifier, "not signed by this cluster", foreign);
        }
    }

    @Test
    void rejectsForgeryThatMerelyIncludesThePinnedCa() {
        KeyPair key = KeyPairs.generateEd25519();
        CertificateAuthority rogue =
                CertificateAuthority.create(internals.keyring().cluster(), KeyPairs.generateP256(), clock.instant());
        X509Certificate signer =
                rogue.issueNetmapSigner(internals.keyring().cluster(), 1, key.getPublic(), clock.instant());
        String[] parts = new NetmapSigner(key.getPrivate(), signer, rogue.certificate())
                .sign(Netmap.of(internals.fabric().view()).orElseThrow())
                .split("\\.", -1);
        String realCa = Base64.getEncoder()
                .encodeToString(internals
                        .fabric()
                        .view()
                        .cluster()
                        .orElseThrow()
                        .caCertificate()
                        .toArray());
        parts[0] = encode(
                new String(Base64.getUrlDecoder().decode(parts[0]), UTF_8).replace("\"]", "\",\"" + realCa + "\"]"));
        assertInvalid(verifier, "not signed by this cluster", String.join(".", parts));
    }

    @Test
    void rejectsConfigurationOfAnotherNode() {
        NodeInfo hub = joinHub();
        fabric.mesh().update(settings -> settings.withTopology(Topology.HUB));
        String spoke = config(joinTenant("acme", "other")).signedText();
        assertInvalid(verifier, "another node", spoke);
        assertInvalid(new ConfigVerifier(pin, hub.id(), clock), "another node", spoke);
    }

    @Test
    void rejectsRetiredSigningKey() {
        NetmapSigner stolen = internals.keyring().signer();
        rotate(SigningKeyType.NETMAP);
        fabric.keys().retire("netmap", 1);
        assertAcceptsCurrent(verifier);
        assertInvalid(
                verifier,
                "signed with retired key version 1",
                stolen.sign(Netmap.of(internals.fabric().view()).orElseThrow()));
    }

    @Test
    void followsCaRotation() {
        rotate(SigningKeyType.CA);
        assertAcceptsCurrent(verifier);
        assertAcceptsCurrent(new ConfigVerifier(fabric.configs().caPin(), box.id(), clock));

        fabric.keys().retire("ca", 1);
        assertAcceptsCurrent(verifier);
        assertNotEquals(pin, verifier.caPin());
        assertEquals(fabric.configs().caPin(), verifier.caPin());
        assertAcceptsCurrent(new ConfigVerifier(verifier.caPin(), box.id(), clock));
        assertInvalid(
                new ConfigVerifier(pin, box.id(), clock),
                "CA rotation",
                config(box).signedText());
    }
}
