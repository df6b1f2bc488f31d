package io.wgfabric.cli;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.JoinClient;
import io.wgfabric.agent.LocalNodeStore;
import io.wgfabric.agent.NodeClientFactory;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.FabricStateView;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.DnsRecord;
import io.wgfabric.api.net.DnsSettings;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.node.Topology;
import io.wgfabric.api.security.Operator;
import io.wgfabric.cli.admin.DeclarativeClusterConfig;
import io.wgfabric.core.state.FeatureLevels;
import io.wgfabric.core.wire.ApiRequests;
import io.wgfabric.manager.server.ClusterTestBase;
import io.wgfabric.manager.server.ManagerServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code fabric apply} against real managers, using the example in the runbook and variations of it. */
class ApplyCommandTest extends ClusterTestBase {
    private static final String NO_CHANGES = "No changes.\n";

    private String example = "";

    @BeforeEach
    void setUp() throws IOException {
        example = Files.readString(Path.of("../docs/runbook/declarative-configuration.md"))
                .split("```(yaml)?\n", -1)[1];
    }

    private ManagerServer bootstrap(String name) throws IOException {
        ManagerServer manager = cluster.init(name);
        await().until(() -> featureLevel(manager) == FeatureLevels.LATEST);
        return manager;
    }

    private String run(ManagerServer manager, int expectedExit, String... arguments) {
        Path data = cluster.dataDirectory(manager.settings().name());
        CapturedCliResult result = CapturedCliResult.executeIn(data, arguments);
        assertExitCode(expectedExit, result);
        return result.out() + result.err();
    }

    private String writeConfig(String text) throws IOException {
        return Files.writeString(root.resolve("fabric.yaml"), text).toString();
    }

    private String apply(ManagerServer manager, int expectedExit, String text) throws IOException {
        String secrets = secretsDir(manager).toString();
        return run(manager, expectedExit, "apply", writeConfig(text), "--secrets", secrets);
    }

    private Path secretsDir(ManagerServer manager) {
        return root.resolve("secrets-" + manager.settings().name());
    }

    private void join(ManagerServer manager, String name, String token, String... advertised) throws IOException {
        LocalNodeStore store =
                new LocalNodeStore(root.resolve(manager.settings().name() + "-" + name));
        JoinClient.join(
                store,
                new JoinClient.JoinOptions(
                        token, NodeRole.PEER, new NodeName(name), null, 51_820, 51_821, "127.0.0.1", null));
        List<Prefix> routes = Stream.of(advertised).map(Prefix::parse).toList();
        String path = "/v1/nodes/" + name + "/offered-routes";
        NodeClientFactory.of(store).call("PUT", path, new ApiRequests.SetRoutesRequest(routes), String.class);
    }

    /** Sets up a cluster with two joined nodes. The configuration is applied before and after they join. */
    private void provision(ManagerServer manager, String text) throws IOException {
        String output = apply(manager, 0, text);
        assertTrue(output.contains("! node gw-1 has not joined yet\n"), output);
        String tokenFile = view(manager).tokens().iterator().next().id() + ".token";
        String token = Files.readString(secretsDir(manager).resolve(tokenFile)).strip();
        assertFalse(output.contains(token));
        join(manager, "gw-1", token, "192.168.7.0/24", "10.0.0.0/16");
        join(manager, "db-1", token, "192.168.7.0/24");
        apply(manager, 0, text);
    }

    @Test
    void applyIsIdempotentAndExportRoundTrips() throws IOException {
        ManagerServer first = bootstrap("m1");
        Revision before = view(first).revision();
        assertTrue(
                run(first, 0, "apply", writeConfig(example), "--dry-run").endsWith("planned; nothing was changed.\n"));
        assertEquals(before, view(first).revision());

        provision(first, example);
        Revision after = view(first).revision();
        assertEquals(NO_CHANGES, apply(first, 0, example));
        String exported = run(first, 0, "export");
        assertEquals(NO_CHANGES, apply(first, 0, exported));
        assertEquals(after, view(first).revision());
        assertEquals(
                DeclarativeClusterConfig.read(Path.of(writeConfig(example))),
                DeclarativeClusterConfig.read(Path.of(writeConfig(exported))));
        String grafanaFile = secretsDir(first).resolve("grafana.json").toString();
        assertExitCode(0, CapturedCliResult.execute("status", "--context", grafanaFile));

        ManagerServer second = bootstrap("other");
        provision(second, exported);
        assertEquals(exported, run(second, 0, "export"));
    }

    @Test
    void replacesPresentSectionsAndKeepsOmittedOnes() throws IOException {
        ManagerServer manager = bootstrap("m1");
        provision(manager, example);
        String reduced = """
                reservations: {}
                nodes: {db-1: {routes: [192.168.7.0/24]}, gw-1: {}}
                dns: {domain: fabric.internal, records: {db: [10.0.0.98]}}
                tokens: []
                operators: {admin: admin}
                policy: none
                signIn: none
                """;

        String plan = apply(manager, 0, reduced);

        assertTrue(plan.contains("~ node gw-1: routes []\n~ node db-1: routes [192.168.7.0/24]\n"), plan);
        assertEquals(NO_CHANGES, apply(manager, 0, reduced));
        FabricStateView view = view(manager);
        Cluster state = view.cluster().orElseThrow();
        assertEquals(
                List.of("admin"), view.operators().stream().map(Operator::name).toList());
        assertEquals(Optional.empty(), state.accessPolicy());
        assertEquals(
                new DnsSettings("fabric.internal", List.of(new DnsRecord(new NodeName("db"), "10.0.0.98"))),
                state.dns());
        assertTrue(view.tokens().stream().allMatch(token -> token.revoked() != null));
        assertEquals(Topology.HUB, state.meshSettings().topology());
    }

    @Test
    void invalidFileFailsWithoutChanges() throws IOException {
        ManagerServer manager = bootstrap("m1");
        Revision before = view(manager).revision();
        String pool = "pools: [10.9.0.0/16]\n";
        Map<String, String> invalidConfigs = Map.of(
                "policy:", "/policy has no value",
                "tokns: []", "tokns",
                "pools: []", "line 2",
                "tokens: [{role: peer, ttl: soon}]", "'soon' is not a valid duration",
                "mesh: {}", "[\"mesh\"]",
                "operators: {bob: viewer}", "must be an admin",
                "signIn: {issuer: 'http://id.example.net', client: c, roles: {a: admin}}", "invalid issuer");
        for (Map.Entry<String, String> invalid : invalidConfigs.entrySet()) {
            String output = apply(manager, 2, pool + invalid.getKey());
            assertTrue(output.contains(invalid.getValue()) && output.lines().count() == 1, output);
        }
        assertTrue(apply(manager, 1, pool + "operators: {bob: admin}").contains("would revoke admin"));
        assertTrue(apply(manager, 1, pool + "policy: {rules: [], tests: [{from: '*', to: '*', allow: [icmp]}]}")
                .contains("test 1 failed"));
        assertTrue(run(manager, 2, "apply", writeConfig(pool + "tokens: [{role: peer}]"))
                .contains("--secrets DIR"));
        assertEquals(before, view(manager).revision());
    }
}
