package io.wgfabric.cli;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.identity.JoinRule;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.requests.CreateTokenRequest;
import io.wgfabric.core.internal.identity.IdentityCommands.SetJoinRules;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jose4j.jwk.EcJwkGenerator;
import org.jose4j.jwk.EllipticCurveJsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.keys.EllipticCurves;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("peer")
@Timeout(180)
final class PeerJoinCommandTest extends ClusterTestBase {
    private static final String ISSUER = "https://127.0.0.1:1";

    private final List<Process> agents = new ArrayList<>();
    private EllipticCurveJsonWebKey key;
    private Path jwt;
    private Path data;
    private Path log;

    @BeforeEach
    void createKey() throws Exception {
        key = EcJwkGenerator.generateJwk(EllipticCurves.P256);
        jwt = root.resolve("jwt");
        data = root.resolve("web");
        log = root.resolve("log");
    }

    @AfterEach
    void killAgents() {
        agents.forEach(agent -> agent.destroyForcibly().onExit().join());
    }

    private void writeJwt(String subject) throws Exception {
        var claims = new JwtClaims();
        claims.setIssuer(ISSUER);
        claims.setAudience("fabric");
        claims.setSubject(subject);
        claims.setGeneratedJwtId();
        claims.setExpirationTimeMinutesInTheFuture(10);
        var jws = new JsonWebSignature();
        jws.setAlgorithmHeaderValue("ES256");
        jws.setKey(key.getPrivateKey());
        jws.setPayload(claims.toJson());
        AtomicFiles.writePublic(jwt, jws.getCompactSerialization() + "\n");
    }

    private Process startAgent(ManagerServer manager) throws IOException {
        return startAgent(manager, "FABRIC_ID_TOKEN_FILE", jwt.toString());
    }

    private Process startAgent(ManagerServer manager, String variable, String credential) throws IOException {
        var builder = FabricCommandLine.of("peer", "join", "--name", "web");
        builder.environment()
                .putAll(Map.of(
                        "FABRIC_USERSPACE",
                        "yes",
                        "FABRIC_DATA",
                        data.toString(),
                        "FABRIC_HEALTH_FILE",
                        root.resolve("health").toString(),
                        variable,
                        credential,
                        "FABRIC_PIN",
                        cluster.keyring(manager).clusterPin(),
                        "FABRIC_MANAGER",
                        Objects.requireNonNull(manager.self().services()).api()));
        Process agent =
                builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
        agents.add(agent);
        return agent;
    }

    private void awaitOutput(String text) {
        await().atMost(Duration.ofMinutes(1)).until(() -> Files.readString(log), output -> output.contains(text));
    }

    @Test
    void workloadResumesAndRejoinsAfterAnOutageButNotAfterLeaving() throws Exception {
        ManagerServer manager = cluster.init("m1");
        var rule = new JoinRule(
                "ci",
                ISSUER,
                "fabric",
                Map.of("sub", "ci"),
                new TreeSet<>(Set.of("ci")),
                new JsonWebKeySet(key).toJson(),
                null);
        TestCluster.submit(manager, new SetJoinRules(List.of(rule)));
        writeJwt("ci");
        startAgent(manager);
        awaitOutput("Joined cluster");
        killAgents();
        NodeId first = new LocalNodeStore(data).identity().node();
        TestCluster.submit(manager, new RemoveNode(first, MessageCode.EPHEMERAL_NODE_OFFLINE.with(60)));

        Process agent = startAgent(manager);
        awaitOutput("Starting node web");
        awaitOutput("Waiting for a new ID token");
        assertFalse(Files.exists(root.resolve("health")));
        writeJwt("ci");
        awaitOutput("Joined cluster");
        assertNotEquals(first, new LocalNodeStore(data).identity().node());

        writeJwt("ci");
        CapturedCliResult.assertExitCode(0, CapturedCliResult.executeIn(data, "peer", "leave", "--yes"));
        assertEquals(0, agent.waitFor());
        assertEquals(Optional.empty(), view(manager).node(new NodeName("web")));
    }

    @Test
    void ephemeralPeerRejoinsWithItsTokenUntilThatIsUsedUp() throws Exception {
        ManagerServer manager = cluster.init("m1");
        String token = manager.tokens()
                .issue(
                        manager.fabric().call(Actor.system("test"), new RequestId("token")),
                        CreateTokenRequest.builder().ephemeral().uses(2).build())
                .text();
        Process agent = startAgent(manager, "FABRIC_TOKEN", token);
        awaitOutput("Joined cluster");
        var store = new LocalNodeStore(data);

        TestCluster.submit(
                manager, new RemoveNode(store.identity().node(), MessageCode.EPHEMERAL_NODE_OFFLINE.with(60)));
        await().atMost(Duration.ofMinutes(1))
                .until(() -> Files.readString(log).matches("(?s).*Joining again.*Joined cluster.*"));

        TestCluster.submit(
                manager, new RemoveNode(store.identity().node(), MessageCode.EPHEMERAL_NODE_OFFLINE.with(60)));
        assertEquals(1, agent.waitFor());
    }

    @ParameterizedTest
    @CsvSource({
        "--name web, exactly one of",
        "--token abc --login, exactly one of",
        "--login --manager 127.0.0.1:1, requires --manager and --pin",
        "--login --manager 127.0.0.1:1 --pin PIN, would overwrite",
        "--login --manager 127.0.0.1:1 --pin PIN --userspace, would overwrite"
    })
    void localProblemsAreReportedBeforeTheSignIn(String options, String expected) throws IOException {
        Files.createFile(root.resolve("tls.key"));
        String line = "peer join " + options.replace("PIN", ClusterId.of(1) + "." + "0".repeat(64));
        String error = CapturedCliResult.executeIn(root, line.split(" ", -1)).errorLine();
        assertTrue(error.contains(expected), error);
    }
}
