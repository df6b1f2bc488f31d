package io.wgfabric.cli.server;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Tenant;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.cli.CapturedCliResult;
import io.wgfabric.client.internal.identity.OperatorCredentialFile;
import io.wgfabric.core.internal.cluster.Backup;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.log.ReplicatedStateMachine;
import io.wgfabric.core.internal.machine.OfflineStateLoader;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.jgroups.internal.StoppedRaftLog;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.TestResponse;
import io.wgfabric.manager.internal.rest.TestRestClient;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.BuildVersion;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.StorageFormat;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.FormatMarker;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.storage.NodeDataDirectory;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests that this build opens the data directories, backups, tokens and credentials that released builds have written. */
@Timeout(180)
@Tag("slow")
class ReleasedDataTest extends ClusterTestBase {
    /** Settings with free ports. */
    private final ServerSettings free = TestCluster.settings("m1");

    private ReleaseFixture fixture(int format) throws IOException {
        return ReleaseFixture.unpack(format, root);
    }

    private ManagerServer run(ReleaseFixture fixture, String directory) throws IOException {
        ServerSettings settings = ManagerServer.settings(fixture.file(directory))
                .with()
                .port(free.port())
                .advertisedPort(free.port())
                .replicationPort(free.replicationPort())
                .build();
        return ManagerServer.run(fixture.file(directory), settings, fixture.environment());
    }

    private ManagerServer restore(ReleaseFixture fixture) throws IOException {
        fixture.restorer().execute(fixture.file("restored"), free, 3, "test", "upgrade", fixture.environment());
        return run(fixture, "restored");
    }

    /** Returns a client with the released credential file. */
    private TestRestClient client(ReleaseFixture fixture) throws IOException {
        var file = Json.read(Files.readAllBytes(fixture.file("operator.json")), OperatorCredentialFile.class);
        var trust = new ClusterTrustManager(
                Certificates.decode(file.caCertificate()), file.cluster(), identity -> true, fixture.clock());
        return new TestRestClient(free.port(), TlsContexts.context(trust), file.credential());
    }

    private static JsonNode get(TestRestClient client, String path) throws Exception {
        TestResponse response = client.send("GET", path);
        TestResponse.assertStatus(200, response);
        return response.json();
    }

    private void assertTokenWorks(ReleaseFixture fixture, ManagerServer server) throws Exception {
        String token = Files.readString(fixture.file("token")).strip();
        JoinRequest request = TestManager.joinRequest(token, NodeRole.PEER, "cam-3", KeyPairs.generateP256());
        TestResponse response = client(fixture).send("POST", "/v1/join", request);
        assertEquals(2, response.status() / 100, response.body());
        assertEquals(
                List.of("cam-2.globex", "cam-3.globex"),
                view(server).nodesOf("globex").stream()
                        .map(node -> node.name().text())
                        .toList());
    }

    private void assertSameAccess(ReleaseFixture fixture, ManagerServer server) throws Exception {
        List<String> verdicts = Files.readAllLines(fixture.file("access.txt"));
        assertTrue(verdicts.stream().filter(line -> line.endsWith("true")).count() > 20);
        assertTrue(verdicts.stream().filter(line -> line.endsWith("false")).count() > 20);
        FabricStateView view = view(server);
        TestRestClient client = client(fixture);
        for (String verdict : verdicts) {
            String[] words = verdict.split(" ", -1);
            // A restored manager has a new ID.
            Node from = view.node(new NodeId(words[0])).orElse(server.self());
            Node to = view.node(new NodeId(words[1])).orElse(server.self());
            JsonNode explanation =
                    get(client, "/v1/policy/explain?from=" + from.id() + "&to=" + to.id() + "&port=" + words[2]);
            assertEquals(
                    words[3],
                    explanation.required("allowed").asString(),
                    from.name() + " to " + to.name() + " " + words[2]);
        }
    }

    @Test
    void format2LogReplaysToTheStateThatTheReleaseHad() throws IOException {
        ReleaseFixture fixture = fixture(2);
        Backup.Header expected = fixture.backup().header();
        var identity = new IdentityStore(fixture.file("manager/node")).identity();
        Map<Revision, Bytes> digests = new TreeMap<>();
        OfflineStateLoader loader = new OfflineStateLoader();
        ReplicatedStateMachine recorder = new ReplicatedStateMachine() {
            @Override
            public byte[] apply(long index, byte[] command) {
                byte[] outcome = loader.apply(index, command);
                digests.put(
                        loader.view().revision(), Bytes.sha256(loader.snapshot().get()));
                return outcome;
            }

            @Override
            public Supplier<byte[]> snapshot() {
                return loader.snapshot();
            }

            @Override
            public void restore(byte[] snapshot) {
                loader.restore(snapshot);
                assertFalse(loader.view().tenants().isEmpty(), "the snapshot has content");
            }

            @Override
            public void onHalt(Throwable cause) {
                loader.onHalt(cause);
            }
        };

        try (var log = StoppedRaftLog.open(
                fixture.file("manager/raft"),
                identity.cluster().text(),
                identity.node().text())) {
            log.replay(recorder);
        }

        assertTrue(
                digests.size() > 40 && digests.size() < loader.view().revision().number(), "a snapshot and a tail");
        assertEquals(expected.digest(), digests.get(expected.revision()));
        FabricState state = StateCodec.decodeState(loader.snapshot().get());
        assertTrue(state.audit().isIntact() && state.nodeAudit().isIntact());
    }

    @Test
    void format2BackupOpensWithoutConversion() throws IOException {
        ReleaseFixture fixture = fixture(2);

        Backup.Contents contents = fixture.openBackup();

        assertEquals(fixture.backup().header().digest(), StateCodec.digest(contents.state()));
        assertEquals(List.of(), contents.notes());
    }

    @Test
    void format2ManagerStartsWithItsNodesAndFlows() throws Exception {
        ReleaseFixture fixture = fixture(2);

        try (ManagerServer server = run(fixture, "manager")) {
            await().until(() -> featureLevel(server) == FeatureLevels.LATEST);
            TestRestClient client = client(fixture);

            assertEquals(
                    describe(fixture.json("nodes.json")),
                    describe(get(client, "/v1/nodes").path("items")));
            JsonNode flows = fixture.json("flows.json").required("records");
            assertFalse(flows.isEmpty());
            assertEquals(flows, get(client, "/v1/flows").path("records"));
            assertSameAccess(fixture, server);
            assertTokenWorks(fixture, server);
        }
        var marker = new FormatMarker(new NodeDataDirectory(fixture.file("manager/node")));
        assertEquals(StorageFormat.CURRENT.format(), marker.requireReadable());
    }

    private static List<String> describe(JsonNode nodes) {
        assertFalse(nodes.isEmpty());
        return nodes.valueStream()
                .map(node -> node.deepCopy()
                        .asObject()
                        .retain("id", "name", "role", "addresses", "tags")
                        .toString())
                .sorted()
                .toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void restoredClusterKeepsAccessTokensAndAuditLog(int format) throws Exception {
        ReleaseFixture fixture = fixture(format);
        FabricState backedUp = fixture.openBackup().state();

        try (ManagerServer server = restore(fixture)) {
            assertSameAccess(fixture, server);
            assertTrue(
                    view(server).audit().containsAll(backedUp.audit().entries().values()));
            assertTokenWorks(fixture, server);
        }
    }

    @Test
    void format1BackupKeepsItsRotationIntervalAndTenants() throws IOException {
        Backup.Contents contents = fixture(1).openBackup();

        FabricStateView view = OfflineStateLoader.viewOf(contents.state());
        assertEquals(
                Duration.ofDays(30).toSeconds(),
                view.cluster().orElseThrow().meshSettings().rotateEverySeconds());
        assertEquals(
                List.of("acme", "globex"),
                view.tenants().stream().map(Tenant::name).toList());
        assertEquals(
                List.of("cam-1.acme", "hall.acme"),
                view.nodesOf("acme").stream().map(node -> node.name().text()).toList());
        for (String kept : List.of("Old_Shop", "initech")) {
            assertEquals(
                    1,
                    view.nodes().stream()
                            .filter(node -> node.tags().contains("tenant-" + kept))
                            .count());
            assertTrue(contents.notes().toString().contains("Tenant " + kept + " becomes an ordinary tag"));
        }
    }

    @Test
    void format1ConversionChangesNothingElse() throws IOException {
        ReleaseFixture fixture = fixture(1);
        Set<String> before = flatten(fixture.decryptBackup(), "").collect(Collectors.toSet());
        Set<String> after = flatten(
                        Json.mapper()
                                .readTree(StateCodec.encode(fixture.openBackup().state())),
                        "")
                .collect(Collectors.toSet());

        Set<String> changed = Stream.concat(before.stream(), after.stream())
                .filter(value -> !before.contains(value) || !after.contains(value))
                .map(value -> value.substring(0, value.indexOf('='))
                        .replaceAll("/\\d+", "")
                        .replaceFirst("(/policy|/account|/session|/tenants)/.*", "$1"))
                .collect(Collectors.toCollection(TreeSet::new));

        assertEquals(
                Set.of(
                        "/cluster/meshSettings/rotateEvery",
                        "/cluster/meshSettings/rotateEverySeconds",
                        "/cluster/policyVersions/policy",
                        "/cluster/policyVersions/text",
                        "/cluster/provider/maxUnconfirmed",
                        "/cluster/provider/nodes/deviceFlow",
                        "/nodes/enrollment/owner/nameApproved",
                        "/nodes/name",
                        "/nodes/tags",
                        "/requests/outcome/events/settings/rotateEvery",
                        "/requests/outcome/events/settings/rotateEverySeconds",
                        "/tenants",
                        "/tokens/name",
                        "/tokens/tags",
                        "/tokens/tenant",
                        "/users/account",
                        "/users/nameApproved",
                        "/users/session"),
                changed);
    }

    private static Stream<String> flatten(JsonNode value, String path) {
        if (value.isArray()) {
            return IntStream.range(0, value.size()).boxed().flatMap(i -> flatten(value.get(i), path + "/" + i));
        }
        return value.isObject()
                ? value.propertyStream().flatMap(field -> flatten(field.getValue(), path + "/" + field.getKey()))
                : Stream.of(path + "=" + value);
    }

    @ParameterizedTest
    @ValueSource(strings = {"server run", "server recover --yes"})
    void format1ManagerIsRefusedAndStaysUnchanged(String command) throws IOException {
        ReleaseFixture fixture = fixture(1);
        Map<Path, Bytes> before = fixture.hashes();

        CapturedCliResult result = CapturedCliResult.executeIn(fixture.file("manager"), withFreePorts(command));

        assertExitCode(1, result);
        String error = result.errorLine();
        assertTrue(error.contains("has format 1") && error.contains("'fabric backup FILE'"), error);
        assertEquals(before, fixture.hashes());
    }

    private String[] withFreePorts(String command) {
        String ports = " --port " + free.port() + " --replication-port " + free.replicationPort();
        return (command + (command.equals("server run") ? ports : "")).split(" ", -1);
    }

    @ParameterizedTest
    @CsvSource({"1, db-1", "1, router", "1, app", "2, db-1", "2, router", "2, app"})
    void peerDirectoryOpensAndItsNetmapVerifies(int format, String name) throws IOException {
        ReleaseFixture fixture = fixture(format);
        Map<Path, Bytes> before = fixture.hashes();
        LocalNodeStore store = new LocalNodeStore(fixture.file(name));
        SignedNetmap stored = store.netmapFile().read().orElseThrow();

        Netmap netmap = new NetmapVerifier(
                        store.identity().cluster(), store.identityStore()::trustedCas, fixture.clock())
                .verify(stored, 1)
                .netmap();

        NodeId self = store.identity().node();
        assertEquals(
                store.publicKeys().main(),
                netmap.member(self).orElseThrow().keys().main());
        assertEquals(
                name.equals("router"),
                store.routes(NodeDataFileName.ADVERTISED_ROUTES).contains(Prefix.parse("192.168.7.0/24")));
        assertEquals(before, fixture.hashes());
    }

    @ParameterizedTest
    @CsvSource({
        "manager, manager/node, server run",
        "manager, manager/node, server erase --yes",
        "app, app, peer run",
        "app, app, peer leave --force --yes"
    })
    void laterFormatIsRefusedAndStaysUnchanged(String directory, String marked, String command) throws IOException {
        ReleaseFixture fixture = fixture(2);
        Files.writeString(fixture.file(marked + "/format.json"), "{\"version\":99,\"later\":true}");
        Files.writeString(
                fixture.file(marked + "/release.json"), "{\"format\":99,\"release\":\"9.0.0\",\"later\":true}");
        Map<Path, Bytes> before = fixture.hashes();

        CapturedCliResult result = CapturedCliResult.executeIn(fixture.file(directory), withFreePorts(command));

        assertExitCode(1, result);
        assertTrue(
                result.errorLine()
                        .endsWith("has format 99, which version " + BuildVersion.text()
                                + " cannot read; use version 9.0.0 or later"),
                result.err());
        assertEquals(before, fixture.hashes());
    }
}
