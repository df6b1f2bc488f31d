package io.wgfabric.test;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.CommandRejectedException;
import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.state.MeshSettings;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.internal.state.Topology;
import io.wgfabric.api.node.NodeSummary;
import io.wgfabric.core.ConfigVerifier;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.NodeConfig;
import io.wgfabric.core.internal.keys.KeyCommands.RetireSigningKey;
import io.wgfabric.core.internal.mesh.MeshCommands.SetMeshSettings;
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
    private final NodeSummary box = join("box");
    private final Bytes pin = await(fabric.configs().caPin());
    private final ConfigVerifier verifier = new ConfigVerifier(pin, box.id(), clock);

    private static void assertInvalid(ConfigVerifier verifier, String message, String text) {
        var rejected = assertThrows(CommandRejectedException.class, () -> verifier.verify(text));
        assertEquals(Reason.INVALID, rejected.rejection().reason());
        assertTrue(rejected.rejection().message().contains(message), rejected::getMessage);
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
        parts[1] = encode(payload.replace("10.20.0.1", "10.20.0.2"));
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
        try (EmbeddedFabric other = EmbeddedFabric.inMemory(List.of(POOL), clock)) {
            String foreign = await(
                            other.configs().get(new TestPeer("box").join(other).id()))
                    .signedText();
            assertInvalid(verifier, "another cluster", foreign);
            assertAcceptsCurrent(verifier);
            assertInvalid(verifier, "not signed by this cluster", foreign);
        }
    }

    @Test
    void rejectsForgeryThatMerelyIncludesThePinnedCa() {
        KeyPair key = KeyPairs.generateEd25519();
        CertificateAuthority rogue =
                CertificateAuthority.create(keyring.cluster(), KeyPairs.generateP256(), clock.instant());
        X509Certificate signer = rogue.issueNetmapSigner(keyring.cluster(), 1, key.getPublic(), clock.instant());
        String[] parts = new NetmapSigner(key.getPrivate(), signer, rogue.certificate())
                .sign(Netmap.of(replica.view()).orElseThrow())
                .split("\\.", -1);
        String realCa = Base64.getEncoder()
                .encodeToString(
                        replica.view().cluster().orElseThrow().caCertificate().toArray());
        parts[0] = encode(
                new String(Base64.getUrlDecoder().decode(parts[0]), UTF_8).replace("\"]", "\",\"" + realCa + "\"]"));
        assertInvalid(verifier, "not signed by this cluster", String.join(".", parts));
    }

    @Test
    void rejectsConfigurationOfAnotherNode() {
        NodeSummary hub = joinHub();
        submit(new SetMeshSettings(new MeshSettings(Topology.HUB, null)));
        String spoke = config(joinTenant("acme", "other")).signedText();
        assertInvalid(verifier, "another node", spoke);
        assertInvalid(new ConfigVerifier(pin, hub.id(), clock), "another node", spoke);
    }

    @Test
    void rejectsRetiredSigningKey() {
        NetmapSigner stolen = keyring.signer();
        rotate(SigningKeyType.NETMAP);
        submit(new RetireSigningKey(SigningKeyType.NETMAP, 1));
        assertAcceptsCurrent(verifier);
        assertInvalid(
                verifier,
                "signed with retired key version 1",
                stolen.sign(Netmap.of(replica.view()).orElseThrow()));
    }

    @Test
    void followsCaRotation() {
        rotate(SigningKeyType.CA);
        assertAcceptsCurrent(verifier);
        assertAcceptsCurrent(new ConfigVerifier(await(fabric.configs().caPin()), box.id(), clock));

        submit(new RetireSigningKey(SigningKeyType.CA, 1));
        assertAcceptsCurrent(verifier);
        assertNotEquals(pin, verifier.caPin());
        assertEquals(await(fabric.configs().caPin()), verifier.caPin());
        assertAcceptsCurrent(new ConfigVerifier(verifier.caPin(), box.id(), clock));
        assertInvalid(
                new ConfigVerifier(pin, box.id(), clock),
                "CA rotation",
                config(box).signedText());
    }
}
