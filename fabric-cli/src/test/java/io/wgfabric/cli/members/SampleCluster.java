package io.wgfabric.cli.members;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static io.wgfabric.cli.members.MemberKind.DEVICE;
import static io.wgfabric.cli.members.MemberKind.GATEWAY;
import static io.wgfabric.cli.members.MemberKind.LAPTOP;
import static io.wgfabric.cli.members.MemberKind.MANAGER;
import static io.wgfabric.cli.members.MemberKind.PEER;
import static io.wgfabric.cli.members.MemberKind.PHONE;
import static io.wgfabric.cli.members.MemberKind.PLAIN_PEER;
import static io.wgfabric.cli.members.MemberKind.REPLICA;
import static io.wgfabric.cli.members.MemberKind.ROUTER;
import static io.wgfabric.cli.members.MemberKind.TENANT_NODE;
import static io.wgfabric.cli.members.MemberKind.USERSPACE_PEER;
import static io.wgfabric.cli.members.MemberKind.WORKLOAD;
import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.devices.GatewayChange;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.nodes.ManagerEndpoints;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.tokens.TokenApi;
import io.wgfabric.cli.CapturedCliResult;
import io.wgfabric.client.FabricClient;
import io.wgfabric.client.internal.identity.OperatorCredentialFile;
import io.wgfabric.core.internal.crypto.ManagerEncryptionKey;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.core.internal.keys.KeyCommands.AdvanceRotation;
import io.wgfabric.core.internal.keys.KeyCommands.PublishKey;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.services.ServiceCommands.SetNodeServices;
import io.wgfabric.manager.internal.rest.InProcessTransport;
import io.wgfabric.manager.internal.rest.TestIdentities;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.storage.PassphraseProvider;
import io.wgfabric.manager.internal.storage.SealingKeyFile;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.wire.FlowReport;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.Lease;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A cluster in this process, with one member of each kind and the settings that refer to them. It has no agents and no
 * control loops, so nothing changes unless a test changes it.
 */
final class SampleCluster implements AutoCloseable {

    static final String SUBNET = "192.168.7.0/24";

    private static final String POLICY = """
            rules:
              - {name: admin, from: ["node:ops"], to: ["*", "tenant:acme", 192.168.7.0/24], ports: [tcp/22]}
              - {name: staff, from: ["group:staff"], to: ["node:web-1", "service:orders", 192.168.7.0/24], ports: [tcp/443]}
              - {name: trusted, from: ["tag:trusted"], to: ["node:db-1"], ports: [tcp/443]}
            """;

    private static final AccessPolicy TENANT_POLICY = AccessPolicy.EMPTY
            .allow("node:camera", "node:nvr", "tcp/443")
            .allow("tag:trusted", "node:vault", "tcp/443");

    final TestManager manager = TestManager.start();
    final Fabric api = InProcessTransport.open("test", () -> manager.service, () -> {});

    private final Path directory;
    private final Path credentialFile;
    private final TestCluster restoredManagers;
    private final Map<MemberKind, NodeId> ids = new EnumMap<>(MemberKind.class);
    private final Map<Revision, Observation> observations = new HashMap<>();

    private TestManager.@Nullable JoinedNode ops;
    private @Nullable Observation rebuilt;
    private @Nullable Observation restored;

    private SampleCluster(Path root) throws IOException {
        directory = Files.createTempDirectory(root, "cluster");
        credentialFile = writeCredential(manager.port());
        restoredManagers = new TestCluster(directory);
        // The CLI follows the addresses that managers advertise.
        Node first = manager.view().node(manager.context.self()).orElseThrow();
        manager.submit(new UpdateNode(first.id(), first.endpoints(), managerEndpoints(manager.port())));
    }

    static SampleCluster start(Path root) throws Exception {
        var cluster = new SampleCluster(root);
        Fabric api = cluster.api;
        api.services().set("orders", "orders");
        api.policy().set(POLICY);
        api.tenants().create("acme");
        api.tenants().setPolicy("acme", TENANT_POLICY);
        api.ipam().reserve("web-1", "10.0.0.80");
        api.ipam().reserve("camera.acme", "10.0.0.90");
        cluster.joinMachines();
        api.dns().addRecord("www", "web-1");
        api.dns().addRecord("shop", "orders");
        api.routes().approve("office", List.of(SUBNET));
        api.routes().setHub("edge", true);
        api.devices().setGateways(new GatewayChange(List.of("edge"), "vpn.example.net", null, null, null));
        cluster.addDevice();
        for (MemberKind kind : cluster.ids.keySet()) {
            api.nodes().setTags(kind.node, kind.tag().stream().toList());
        }
        cluster.announceService();
        cluster.joinByIdentity();
        return cluster;
    }

    /** Joins the machines that use a join token, without any tags or approvals. */
    private void joinMachines() throws Exception {
        ops = manager.join("ops", NodeRole.PEER, token("ops", NodeRole.PEER).token());
        List.of("db-1", "nvr.acme", "vault.acme").forEach(name -> join(name, NodeRole.PEER));
        ids.put(MANAGER, join(MANAGER.node, NodeRole.MGMT));
        for (MemberKind kind : List.of(PEER, USERSPACE_PEER, TENANT_NODE, REPLICA, ROUTER, GATEWAY)) {
            ids.put(kind, join(kind.node, NodeRole.PEER));
        }
        String token = token(PLAIN_PEER.node, NodeRole.PEER).token();
        String key = TestManager.newKey().toString();
        ids.put(
                PLAIN_PEER,
                api.nodes()
                        .joinPlain(token, PLAIN_PEER.node, key, "192.0.2.7:51820")
                        .id());
        manager.submit(new AdvertiseRoutes(id(ROUTER), List.of(Prefix.parse(SUBNET))));
        manager.submit(new AdvertiseRoutes(id(GATEWAY), List.of(Prefix.parse("10.0.0.0/16"))));
    }

    private TokenApi.IssuedToken token(String node, NodeRole role) {
        NodeName name = NodeName.parse(node);
        return api.tokens().issue(token -> {
            token.role(role).name(name.label());
            Optional.ofNullable(name.tenant()).ifPresent(token::tenant);
        });
    }

    private NodeId join(String name, NodeRole role) {
        NodeId id = NodeId.of(manager.view().nodes().size());
        ManagerEndpoints services = role == NodeRole.MGMT ? managerEndpoints(1) : null;
        TokenId token = token(name, role).info().id();
        manager.submit(new JoinNode(token, id, role, null, TestManager.newKeys(), TestManager.endpoints(), services));
        return id;
    }

    private static ManagerEndpoints managerEndpoints(int apiPort) {
        return new ManagerEndpoints(
                "127.0.0.1:" + apiPort,
                "127.0.0.1:2",
                FeatureLevels.LATEST,
                ManagerEncryptionKey.generate().publicKey());
    }

    private void addDevice() {
        String key = TestManager.newKey().toString();
        ids.put(
                DEVICE,
                api.devices()
                        .add(DEVICE.node, device -> device.publicKey(key))
                        .config()
                        .id());
    }

    private void announceService() {
        manager.submit(new SetNodeServices(id(REPLICA), List.of(new NodeName("orders"))));
    }

    /** Joins the members that an identity provider vouches for. */
    private void joinByIdentity() throws Exception {
        TestIdentities identities = manager.identities();
        TestIdentities.Account alice = identities.signIn("alice");
        run("user approve alice");
        ids.put(LAPTOP, identities.join(LAPTOP.node).id());
        String link = alice.client()
                .send("POST", "/v1/account/device-tokens")
                .json()
                .path("token")
                .asString();
        Map<String, Object> phone = Map.of("name", PHONE.node, "publicKey", TestManager.newKey());
        assertStatus(201, alice.client().send("POST", "/v1/devices/join", Map.of("token", link, "device", phone)));
        ids.put(PHONE, api.nodes().get(PHONE.node).id());
        JsonNode token = identities.post("/v1/join/workload", Map.of("idToken", identities.newWorkloadJwt()));
        ids.put(
                WORKLOAD,
                manager.join(WORKLOAD.node, NodeRole.PEER, token.path("token").asString())
                        .id());
    }

    NodeId id(MemberKind kind) {
        return Objects.requireNonNull(ids.get(kind), () -> "the sample cluster has no " + kind);
    }

    Node node(MemberKind kind) {
        return manager.view().node(id(kind)).orElseThrow();
    }

    Observation observe() {
        return observations.computeIfAbsent(manager.view().revision(), revision -> Observation.of(api, this::id));
    }

    private Path writeCredential(int port) throws IOException {
        Path file = Files.createTempFile(directory, "operator", ".json");
        ClusterKeyring keyring = manager.context.keyring();
        new OperatorCredentialFile(
                        keyring.cluster(),
                        List.of("127.0.0.1:" + port),
                        Certificates.encode(keyring.ca().certificate()),
                        manager.operator.reveal())
                .write(file);
        return file;
    }

    /** Runs a command of the CLI as an admin. */
    CapturedCliResult execute(String command) {
        return CapturedCliResult.execute((command + " --context " + credentialFile).split(" ", -1));
    }

    /** Runs a command that must succeed. */
    CapturedCliResult run(String command) {
        CapturedCliResult result = execute(command);
        assertExitCode(0, result);
        return result;
    }

    /** Sends the heartbeat of a member's agent, if it has one. */
    void sendHeartbeat(MemberKind kind) {
        if (node(kind).hasAgent()) {
            Revision revision = manager.view().revision();
            String backend = kind == USERSPACE_PEER ? "netstack" : "kernel";
            manager.context
                    .presence()
                    .recordHeartbeat(
                            id(kind),
                            new NodePresenceTracker.Sender("192.0.2.1", null),
                            Heartbeat.builder(1, revision, revision, "1.0", backend)
                                    .build(),
                            Lease.INITIAL);
        }
    }

    /** Takes the steps of the agents and the leader in a key rotation, if one has started. */
    void finishRotation(MemberKind kind) {
        for (KeyRotation rotation; (rotation = node(kind).rotation()) != null; ) {
            manager.submit(
                    switch (rotation.phase()) {
                        case REKEY_SPARE -> new PublishKey(id(kind), InterfaceSlot.SPARE, TestManager.newKey());
                        case REKEY_MAIN -> new PublishKey(id(kind), InterfaceSlot.MAIN, TestManager.newKey());
                        default -> new AdvanceRotation(id(kind), rotation.phase(), false);
                    });
        }
    }

    /** Lets ops report an allowed connection to a member, and a denied one from it. */
    void reportFlows(MemberKind kind) throws Exception {
        run("mesh set --flow-logs on");
        TestManager.JoinedNode reporter = Objects.requireNonNull(ops);
        FlowReport.Host self = host(manager.view().node(reporter.id()).orElseThrow());
        FlowReport.Host member = host(node(kind));
        List<FlowReport.Entry> entries = List.of(
                new FlowReport.Entry(self, member, PortRange.Protocol.TCP, 22, true, 1),
                new FlowReport.Entry(member, self, PortRange.Protocol.TCP, 22, false, 1));
        var report =
                new FlowReport(TestCluster.newRequestId(), 0, 0, manager.view().stateVersion(), entries, List.of(), 0);
        assertStatus(204, manager.clientFor(reporter).send("POST", FlowReport.PATH, report));
    }

    private static FlowReport.Host host(Node node) {
        return new FlowReport.Host(node.addresses().get(0), node.id(), node.name());
    }

    /** Applies the export of this cluster to itself, and then to an empty cluster, which the same members join. */
    Observation rebuildFromExport() throws Exception {
        if (rebuilt == null) {
            String exported = run("export --tenants").out();
            String apply = "apply " + Files.writeString(directory.resolve("fabric.yaml"), exported);
            assertEquals("No changes.\n", run(apply).out());
            try (var empty = new SampleCluster(directory)) {
                empty.run(apply);
                empty.joinMachines();
                empty.addDevice();
                empty.run(apply);
                assertEquals(exported, empty.run("export --tenants").out());
                empty.announceService();
                empty.joinByIdentity();
                rebuilt = empty.observe();
            }
        }
        return rebuilt;
    }

    /** Restores a backup of this cluster in place of m1, and starts that manager. */
    Observation restoreFromBackup() throws IOException {
        if (restored == null) {
            Path backup = directory.resolve("fabric.backup");
            Path key = directory.resolve("sealing.key");
            run("backup " + backup);
            SealingKeyFile.create(key, manager.sealingKey, PassphraseProvider.NONE);
            int port = TestCluster.freePort();
            String[] arguments = ("restore " + backup + " --backup-key " + key + " --name m1 --no-tunnel --port " + port
                            + " --replication-port " + TestCluster.freePort()
                            + " --advertise 127.0.0.1 --bind 127.0.0.1")
                    .split(" ", -1);
            assertExitCode(0, CapturedCliResult.executeIn(restoredManagers.dataDirectory("m1"), arguments));
            restoredManagers.run("m1");
            try (Fabric client = FabricClient.open(writeCredential(port))) {
                restored = Observation.of(client, this::id);
            }
        }
        return restored;
    }

    @Override
    public void close() {
        restoredManagers.close();
        api.close();
        manager.close();
    }
}
