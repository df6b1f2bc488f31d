package io.wgfabric.cli.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.client.internal.identity.OperatorCredentialFile;
import io.wgfabric.core.internal.cluster.Backup;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.manager.internal.server.CapturedLog;
import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.SecretScanner;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.server.TestPeer;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.manager.internal.storage.SealingKeyFile;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.NodeDataDirectory;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import io.wgfabric.protocol.internal.wire.PresharedKeyRequest;
import io.wgfabric.protocol.internal.wire.PresharedKeyResponse;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.logging.Logger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests that no secret leaks into any output. It scans the output of managers, a peer and an operator (compare
 * CVE-2023-47390, secrets in logs). A harmless marker is registered like a secret, as a positive control that the scan
 * would detect a leak.
 */
@Timeout(300)
@Tag("slow")
class SecretLeakTest {
    private static final Pattern WIREGUARD_KEY = Pattern.compile("[A-Za-z0-9+/]{43}=");

    /** A harmless string that the secret scanner must find in the metrics. It proves that they were scanned. */
    private static final String METRICS_MARKER = "fabric_http_rejections_total{reason=\"token-malformed\"}";

    private static final String HEADERS_END = "\n\n";

    private final SecretScanner scanner = new SecretScanner();
    private final String marker = "control-" + randomHex(8);

    @TempDir
    private Path root;

    private TestCluster cluster;

    private CapturedLog log;

    @BeforeEach
    void setUp() {
        cluster = new TestCluster(root);
        // Start capturing after creating the cluster, whose static initializer silences the library loggers.
        log = CapturedLog.start();
        scanner.register("control", marker);
        scanner.register("metrics control", METRICS_MARKER);
    }

    @AfterEach
    void tearDown() {
        cluster.close();
        log.close();
    }

    private static String randomHex(int bytes) {
        byte[] random = new byte[bytes];
        new SecureRandom().nextBytes(random);
        return HexFormat.of().formatHex(random);
    }

    @Test
    void noOutputContainsSecrets() throws Exception {
        String passphrase = randomHex(16);
        scanner.register("passphrase", passphrase);
        ManagerServer first = cluster.init(
                "m1", TestCluster.environment().withPassphrase(needed -> passphrase.getBytes(StandardCharsets.UTF_8)));
        String managerToken = TestCluster.issueToken(first, NodeRole.MGMT, 1);
        ManagerServer second = TestPeer.withRetry(() -> cluster.join("m2", managerToken));
        String peerToken = TestCluster.issueToken(first, NodeRole.PEER, 1);
        TestPeer.withRetry(() -> TestPeer.join(cluster.dataDirectory(marker), peerToken));
        byte[] sealingKey = cluster.sealingKey("m2");
        registerToken("manager token", managerToken);
        registerToken("peer token", peerToken);
        enablePresharedKeys(first);
        registerKeys(first, sealingKey);
        registerNodeKeys("manager 1", cluster.dataDirectory("m1").resolve("node"));
        registerNodeKeys("manager 2", cluster.dataDirectory("m2").resolve("node"));
        registerNodeKeys("peer", cluster.dataDirectory(marker));

        Map<String, byte[]> outputs = new LinkedHashMap<>();
        collectSessionResponses(first, outputs);
        collectApiResponses(first, sealingKey, outputs);
        for (ManagerServer server : List.of(first, second)) {
            Path raft = cluster.dataDirectory(server.settings().name()).resolve("raft");
            outputs.put("raft log, " + server.settings().name(), readRaftFiles(raft, false));
            server.fabric().log().snapshot().toCompletableFuture().join();
            outputs.put("snapshot, " + server.settings().name(), readRaftFiles(raft, true));
        }
        collectPassphraseError(outputs);
        cluster.close();
        Logger.getLogger("io.wgfabric.control").finest(marker);
        outputs.put("log", log.text());

        Map<String, Set<String>> findings = new TreeMap<>();
        outputs.forEach((source, content) -> findings.put(source, scanner.scan(content)));
        assertEquals(expectedFindings(outputs.keySet()), findings);
        String logged = new String(log.text(), StandardCharsets.UTF_8);
        for (String logger : List.of("io.wgfabric.", "io.javalin.", "org.eclipse.jetty.")) {
            assertTrue(logged.contains("\n" + logger), "expected captured log output from " + logger);
        }
        assertSecretsOnlyInOwnerFiles();
    }

    private static Map<String, Set<String>> expectedFindings(Set<String> outputs) {
        Map<String, Set<String>> expected = new TreeMap<>();
        for (String source : outputs) {
            expected.put(source, Set.of("control"));
        }
        expected.put("metrics", Set.of("metrics control"));
        expected.put("new token", Set.of("new token"));
        expected.put("new session", Set.of("session"));
        for (String source : List.of(
                "used session",
                "cross-origin session",
                "altered session",
                "ended session",
                "tokens",
                "backup",
                "wrong bearer",
                "wrong operator",
                "wrong token",
                "wrong passphrase")) {
            expected.put(source, Set.of());
        }
        return expected;
    }

    /** Adds a join token's signature to the secrets to scan for. The token is useless without it. */
    private void registerToken(String name, String token) {
        scanner.register(name, token.substring(token.lastIndexOf('.') + 1));
        assertEquals(Set.of(name), scanner.scan("x" + token + "y"));
    }

    private String adminCredential() throws IOException {
        Path file = DataDirectory.operatorFile(cluster.dataDirectory("m1"));
        return OperatorCredentialFile.read(file).credential();
    }

    private void registerKeys(ManagerServer server, byte[] sealingKey) throws IOException {
        scanner.register("sealing key", sealingKey);
        scanner.registerCredential("operator", adminCredential());
        SecretCipher sealer = new SecretCipher(sealingKey);
        server.fabric().view().sealedSecrets().forEach((name, ciphertext) -> {
            byte[] secret = sealer.unseal(name, ciphertext);
            scanner.registerClusterSecret(name, secret);
            assertEquals(
                    Set.of(name),
                    scanner.scan(secret),
                    "the scanner should find the secret, including in PKCS #8 form");
            assertEquals(Set.of(name), scanner.scan(Base64.getEncoder().encodeToString(secret)));
        });
        assertTrue(scanner.names().containsAll(List.of("ca-key-1", "token-key-1", "netmap-key-1", "preshared-key-1")));
    }

    /** Enables pre-shared keys. Then fetches one key, authenticated as the peer. */
    private void enablePresharedKeys(ManagerServer server) throws Exception {
        String admin = adminCredential();
        send(server, "PUT", "/v1/mesh/preshared-keys", admin, "{\"enabled\":true}");
        LocalNodeStore peer = new LocalNodeStore(cluster.dataDirectory(marker));
        PublicKey managerKey = server.self().keys().main();
        var pair = new PresharedKeyRequest.PeerPair(
                1, peer.publicKeys().main(), server.self().id(), managerKey);
        PresharedKeyResponse response = TestPeer.withRetry(
                NodeClientFactory.of(peer),
                "POST",
                "/v1/nodes/" + peer.identity().node() + "/preshared-keys",
                new PresharedKeyRequest(List.of(pair)),
                PresharedKeyResponse.class);
        assertEquals(1, response.keys().size());
        scanner.register("pre-shared key", response.keys().get(0).key().toArray());
        assertEquals(Set.of(), scanner.scan(response.toString()));
    }

    private void registerNodeKeys(String owner, Path directory) throws IOException {
        NodeDataDirectory files = new NodeDataDirectory(directory);
        scanner.registerPrivateKey(owner + " tls", files.readBytes(NodeDataFileName.TLS_KEY));
        Matcher keys = WIREGUARD_KEY.matcher(
                new String(files.readBytes(NodeDataFileName.WIREGUARD_KEYS), StandardCharsets.UTF_8));
        int count = 0;
        while (keys.find()) {
            scanner.register(
                    owner + " wireguard " + count++, Base64.getDecoder().decode(keys.group()));
        }
        assertEquals(2, count, "expected one private key per interface slot");
    }

    /** Collects a manager's responses while signing in to the web UI, using the session and signing out. */
    private void collectSessionResponses(ManagerServer server, Map<String, byte[]> outputs) throws Exception {
        String admin = adminCredential();
        byte[] signInResponse = send(server, "POST", "/v1/session", admin, null);
        Matcher cookie = Pattern.compile("(__Host-fabric=)([A-Za-z0-9_-]{43})")
                .matcher(new String(signInResponse, StandardCharsets.UTF_8));
        assertTrue(cookie.find(), "the response should set a session cookie");
        String secret = cookie.group(2);
        scanner.register("session", Base64.getUrlDecoder().decode(secret));
        assertEquals(Set.of("session"), scanner.scan("x" + secret + "y"));
        String[] cookieHeaders = {"Cookie", cookie.group(1) + secret};
        String[] sameOriginHeaders = {
            cookieHeaders[0], cookieHeaders[1], "Fabric-CSRF", "1", "Sec-Fetch-Site", "same-origin"
        };
        outputs.put("new session", signInResponse);
        outputs.put("used session", send(server, "GET", "/v1/session", cookieHeaders, null));
        outputs.put(
                "session error",
                send(server, "POST", "/v1/tokens", sameOriginHeaders, "{\"role\":\"peer\",\"" + marker + "\":1}"));
        outputs.put("cross-origin session", send(server, "POST", "/v1/tokens", cookieHeaders, "{\"role\":\"peer\"}"));
        String altered = (secret.startsWith("A") ? "B" : "A") + secret.substring(1);
        outputs.put(
                "altered session",
                send(server, "GET", "/v1/nodes", new String[] {"Cookie", cookie.group(1) + altered}, null));
        send(server, "DELETE", "/v1/session", sameOriginHeaders, null);
        outputs.put("ended session", send(server, "GET", "/v1/nodes", cookieHeaders, null));
    }

    private void collectApiResponses(ManagerServer server, byte[] sealingKey, Map<String, byte[]> outputs)
            throws Exception {
        String admin = adminCredential();
        byte[] created = send(server, "POST", "/v1/tokens", admin, "{\"role\":\"peer\"}");
        Matcher token = Pattern.compile("\"token\":\"([^\"]+)\"").matcher(new String(created, StandardCharsets.UTF_8));
        assertTrue(token.find());
        registerToken("new token", token.group(1));
        outputs.put("new token", created);
        outputs.put("error", send(server, "POST", "/v1/tokens", admin, "{\"role\":\"peer\",\"" + marker + "\":1}"));
        String wrong = randomHex(16);
        scanner.register("wrong credential", wrong);
        outputs.put("wrong bearer", send(server, "GET", "/v1/nodes", wrong, null));
        outputs.put("wrong operator", send(server, "GET", "/v1/nodes", "wgfop.o-0000000000007." + wrong, null));
        outputs.put("wrong token", joinErrorTrace(server, token.group(1).replaceFirst("[^.]*$", wrong)));
        outputs.put("nodes", send(server, "GET", "/v1/nodes", admin, null));
        outputs.put("tokens", send(server, "GET", "/v1/tokens", admin, null));
        outputs.put("audit", send(server, "GET", "/v1/audit?limit=1000", admin, null));
        outputs.put("metrics", send(server, "GET", "/metrics", admin, null));
        byte[] backup = send(server, "GET", "/v1/backup", admin, null);
        outputs.put("backup", backup);
        byte[] sealed = Arrays.copyOfRange(backup, bodyOffset(backup), backup.length);
        outputs.put(
                "decrypted backup",
                StateCodec.encode(
                        Backup.parse(sealed).open(new SecretCipher(sealingKey)).state()));
    }

    /** Sends a request and returns the response headers and body. */
    private static byte[] send(ManagerServer server, String method, String path, String bearer, @Nullable String body)
            throws Exception {
        return send(server, method, path, new String[] {"Authorization", "Bearer " + bearer}, body);
    }

    private static byte[] send(
            ManagerServer server, String method, String path, String[] headers, @Nullable String body)
            throws Exception {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("https://127.0.0.1:" + server.settings().port() + path))
                .timeout(Duration.ofSeconds(60))
                .headers(headers)
                .method(method, body == null ? BodyPublishers.noBody() : BodyPublishers.ofString(body))
                .build();
        HttpResponse<byte[]> response = HttpClient.newBuilder()
                .sslContext(TlsContexts.context(trust(server)))
                .build()
                .send(request, BodyHandlers.ofByteArray());
        ByteArrayOutputStream buffer = new ByteArrayOutputStream();
        buffer.writeBytes((response.headers().map() + HEADERS_END).getBytes(StandardCharsets.UTF_8));
        buffer.writeBytes(response.body());
        return buffer.toByteArray();
    }

    private static int bodyOffset(byte[] response) {
        return new String(response, StandardCharsets.ISO_8859_1).indexOf(HEADERS_END) + HEADERS_END.length();
    }

    /** Returns the stack trace of the error that a node reports when its join is rejected. */
    private static byte[] joinErrorTrace(ManagerServer server, String token) {
        List<String> managers = List.of("127.0.0.1:" + server.settings().port());
        ControlPlaneClient client = new ControlPlaneClient(TlsContexts.context(trust(server)), managers, null);
        ControlPlaneException error = assertThrows(
                ControlPlaneException.class,
                () -> client.call("POST", "/v1/join", joinRequest(token, KeyPairs.generateP256()), JoinResponse.class));
        assertEquals("token-malformed", error.slug());
        return stackTrace(error);
    }

    private static ClusterTrustManager trust(ManagerServer server) {
        Cluster cluster = server.fabric().view().cluster().orElseThrow();
        return new ClusterTrustManager(
                Certificates.decode(cluster.caCertificate()),
                cluster.id(),
                identity -> identity.role() == NodeRole.MGMT,
                InstantSource.system());
    }

    private static byte[] stackTrace(Throwable thrown) {
        StringWriter trace = new StringWriter();
        thrown.printStackTrace(new PrintWriter(trace, true));
        return trace.toString().getBytes(StandardCharsets.UTF_8);
    }

    private void collectPassphraseError(Map<String, byte[]> outputs) {
        String wrong = randomHex(16);
        scanner.register("wrong passphrase", wrong);
        IOException error = assertThrows(
                IOException.class,
                () -> SealingKeyFile.open(
                        cluster.dataDirectory("m1").resolve("sealing.key"),
                        needed -> wrong.getBytes(StandardCharsets.UTF_8)));
        outputs.put("wrong passphrase", stackTrace(error));
    }

    private static byte[] readRaftFiles(Path raft, boolean snapshots) throws IOException {
        ByteArrayOutputStream buffer = new ByteArrayOutputStream();
        try (Stream<Path> files = Files.walk(raft)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (file.toString().endsWith(".snapshot") == snapshots) {
                    buffer.writeBytes(Files.readAllBytes(file));
                }
            }
        }
        return buffer.toByteArray();
    }

    /** Asserts that each secret occurs only in the file that is meant to store it. m1 has a passphrase. */
    private void assertSecretsOnlyInOwnerFiles() throws IOException {
        TreeSet<String> expected = new TreeSet<>(List.of(
                "m2/node/tls.key: manager 2 tls", marker + "/tls.key: peer tls", "m2/sealing.key: sealing key"));
        for (int slot = 0; slot < 2; slot++) {
            expected.add("m2/node/wireguard.json: manager 2 wireguard " + slot);
            expected.add(marker + "/wireguard.json: peer wireguard " + slot);
        }
        Set<String> findings = scanner.scanDirectory(root);
        findings.removeIf(finding -> finding.endsWith(": control"));
        assertEquals(expected, findings);
    }

    @Test
    void processListContainsNoSecrets() throws Exception {
        String passphrase = randomHex(16);
        scanner.register("passphrase", passphrase);
        try (ManagerProcess first = new ManagerProcess(root, marker);
                ManagerProcess second = new ManagerProcess(root, marker + "2")) {
            first.init(Map.of("FABRIC_PASSPHRASE", passphrase));
            ControlPlaneClient admin = ManagerApiClientFactory.forDataDirectory(first.dataDirectory());
            Map<String, Object> request = Map.of("role", "mgmt", "uses", 1);
            JsonNode created = TestPeer.withRetry(admin, "POST", "/v1/tokens", request, JsonNode.class);
            String token = created.path("token").asString("");
            second.join(token, Map.of());
            registerToken("token", token);

            assertEquals(Set.of("passphrase"), scanner.scan(first.environment()));
            assertEquals(Set.of("token"), scanner.scan(second.environment()));
            for (ManagerProcess manager : List.of(first, second)) {
                assertEquals(Set.of("control"), scanner.scan(manager.commandLine()), manager.commandLine());
                assertEquals(Set.of("control"), scanner.scan(manager.output()));
                // Non-terminal output usually ends up in a log, where a token would let any reader join.
                assertFalse(manager.output().contains("join --token"), manager.output());
            }
        }
    }

    private static JoinRequest joinRequest(String token, KeyPair keyPair) {
        return new JoinRequest(
                new RequestId(UUID.randomUUID().toString()),
                token,
                NodeRole.PEER,
                null,
                new NodePublicKeys(
                        PrivateKey.generate(new SecureRandom()).publicKey(),
                        PrivateKey.generate(new SecureRandom()).publicKey()),
                new NodeEndpoints(List.of(Address.parse("192.0.2.1")), 51820, 51821),
                null,
                Certificates.createCsr(keyPair),
                FeatureLevels.LATEST);
    }
}
