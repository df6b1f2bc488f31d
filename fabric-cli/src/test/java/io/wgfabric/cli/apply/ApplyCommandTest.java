package io.wgfabric.cli.apply;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.DnsRecord;
import io.wgfabric.api.internal.state.DnsSettings;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.internal.state.User;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.cli.CapturedCliResult;
import io.wgfabric.cli.support.InputFile;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.node.JoinClient;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.wire.SetRoutesRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests {@code fabric apply} against real managers, using the example in the runbook and variations of it. */
@Tag("slow")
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
        String path = "/v1/nodes/" + store.identity().name() + "/advertised-routes";
        NodeClientFactory.of(store).call("PUT", path, new SetRoutesRequest(routes), String.class);
    }

    private String createToken(ManagerServer manager, String... options) {
        String[] command = {"token", "create", "--role", "peer", "-o", "json"};
        return Json.mapper()
                .readTree(run(manager, 0, CapturedCliResult.concat(command, options)))
                .path("token")
                .asString();
    }

    /** Sets up a cluster with two joined nodes. The configuration is applied before and after they join. */
    private void provision(ManagerServer manager, String text) throws IOException {
        String output = apply(manager, 0, text);
        assertTrue(output.contains("! node gw-1 has not joined yet\n"), output);
        String tokenFile = view(manager).tokens().iterator().next().id() + ".token";
        String token = Files.readString(secretsDir(manager).resolve(tokenFile)).strip();
        assertFalse(output.contains(token));
        join(manager, "gw-1", token, "192.168.7.0/24", "10.0.0.0/16");
        join(manager, "db-1", createToken(manager, "--name", "db-1"), "192.168.7.0/24");
        run(manager, 0, "node", "approve", "gw-1");
        apply(manager, 0, text);
    }

    @Test
    void exportOmitsEphemeralNodes() throws IOException {
        ManagerServer manager = bootstrap("m1");
        join(manager, "web-1", createToken(manager, "--tag", "web"));
        join(manager, "job-1", createToken(manager, "--tag", "ci", "--ephemeral"));

        String exported = run(manager, 0, "export");

        assertTrue(exported.contains("web-1"), exported);
        assertFalse(exported.contains("job-1"), exported);
        assertEquals(NO_CHANGES, apply(manager, 0, exported));
    }

    @Test
    void routesOfATagAreAppliedAndExportedOnce() throws IOException {
        ManagerServer manager = bootstrap("m1");
        join(manager, "gw-1", createToken(manager, "--name", "gw-1"), "192.168.7.0/24", "192.168.9.0/24");
        String byTag = """
                tagRoutes: {office: [192.168.7.0/24]}
                nodes: {gw-1: {tags: [office], routes: [192.168.9.0/24]}}
                """;
        String byHand = """
                tagRoutes: {}
                nodes: {gw-1: {tags: [office], routes: [192.168.7.0/24, 192.168.9.0/24]}}
                """;

        for (String file : List.of(byTag, byHand, byTag)) {
            apply(manager, 0, file);

            assertFalse(run(manager, 0, "node", "routes", "gw-1").contains("no"));
            assertEquals(NO_CHANGES, apply(manager, 0, file));
            String exported = run(manager, 0, "export");
            assertEquals(exported.indexOf("192.168.7.0"), exported.lastIndexOf("192.168.7.0"), exported);
            assertEquals(NO_CHANGES, apply(manager, 0, exported));
        }
        assertEquals("TAG      APPROVED ROUTES\noffice   192.168.7.0/24\n", run(manager, 0, "node", "tag-routes"));
        assertTrue(
                run(manager, 1, "node", "routes", "gw-1", "--approve", "none").contains("for the tag office"));

        run(manager, 0, "node", "tag-routes", "office", "--approve", "none");
        assertTrue(run(manager, 0, "node", "routes", "gw-1").contains("192.168.7.0/24   no"));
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
                DeclarativeClusterConfig.read(new InputFile(Path.of(writeConfig(example))))
                        .config(),
                DeclarativeClusterConfig.read(new InputFile(Path.of(writeConfig(exported))))
                        .config());
        String grafanaFile = secretsDir(first).resolve("grafana.json").toString();
        assertExitCode(0, CapturedCliResult.execute("status", "--context", grafanaFile));

        ManagerServer second = bootstrap("other");
        provision(second, exported);
        assertEquals(exported, run(second, 0, "export"));
    }

    @Test
    void recognizesPolicyFiles() throws IOException {
        ManagerServer manager = bootstrap("m1");

        assertTrue(apply(manager, 2, "rules: []").contains("use 'fabric policy set'"));
        assertTrue(apply(manager, 2, "{\"acls\": []}").contains("migrate-from-tailscale.md"));
        assertTrue(apply(manager, 2, "// HuJSON\n{\n\t\"acls\": [],\n}").contains("migrate-from-tailscale.md"));
    }

    @Test
    void replacesPresentSectionsAndKeepsOmittedOnes() throws IOException {
        ManagerServer manager = bootstrap("m1");
        provision(manager, example);
        String reduced = """
                reservations: {}
                nodes: {db-1: {routes: [192.168.7.0/24]}, gw-1: {}}
                dns: {domain: fabric.internal, records: {db: [10.0.0.98]}}
                services: {}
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
                new DnsSettings("fabric.internal", List.of(new DnsRecord(new NodeName("db"), "10.0.0.98")), List.of()),
                state.dns());
        assertTrue(view.tokens().stream().allMatch(token -> token.revoked() != null || token.name() != null));
        assertEquals(Topology.HUB, state.meshSettings().topology());
        assertEquals(1380, state.meshSettings().mtu());
    }

    @Test
    void meshSectionListsChangedSettingsAndRejectsUnknownOnes() throws IOException {
        ManagerServer manager = bootstrap("m1");

        String plan = apply(manager, 0, "mesh: {topology: mesh, rotateEvery: 30d, mtu: 1380}");
        assertTrue(plan.contains("~ mesh: rotateEvery none -> 30d, mtu 1420 -> 1380\n"), plan);
        String exported = run(manager, 0, "export");
        assertTrue(exported.contains("rotateEvery: \"30d\"") && !exported.contains("relayMbps"), exported);

        String reset = apply(manager, 0, "mesh: {topology: mesh}");
        assertTrue(reset.contains("~ mesh: rotateEvery 30d -> none, mtu 1380 -> 1420\n"), reset);
        String typo = apply(manager, 2, "mesh: {topology: mesh, mut: 1380}");
        assertTrue(typo.contains("line 1: unknown field 'mesh.mut'"), typo);
        String invalid = apply(manager, 2, "mesh: {topology: mesh, mtu: 5}");
        assertTrue(invalid.contains("MTU must be between"), invalid);
    }

    @Test
    void removesUnlistedPoolsUnlessTheyAreInUse() throws IOException {
        ManagerServer manager = bootstrap("m1");
        apply(manager, 0, "pools: [10.9.0.0/24, 'fd09::/64']\nreservations: {db: [10.9.0.9]}");

        String reserved = apply(manager, 0, "pools: [10.0.0.0/16]");
        assertTrue(reserved.startsWith("- pool fd09::/64\n! pool fd00::/64 is retained"), reserved);
        assertTrue(reserved.contains("! pool 10.9.0.0/24 is retained"), reserved);

        String widened = apply(manager, 0, "pools: [10.9.0.0/16]\nreservations: {}");
        assertTrue(widened.contains("- pool 10.9.0.0/24\n+ pool 10.9.0.0/16\n"), widened);
    }

    @Test
    void invalidFileFailsWithoutChanges() throws IOException {
        ManagerServer manager = bootstrap("m1");
        Revision before = view(manager).revision();
        String pool = "pools: [10.9.0.0/16]\n";
        Map<String, String> invalidConfigs = Map.of(
                "policy:", "/policy has no value",
                "dns: {domain: a.internal, records: {wpad: [10.0.0.9]}}", "wpad is reserved",
                "dns: {domain: localhost}", "localhost is reserved",
                "tokns: []", "tokns",
                "pools: []", "line 2",
                "tokens: [{role: peer, ttl: soon}]", "'soon' is not a valid duration",
                "mesh: {}", "line 2: field 'mesh.topology' is required",
                "operators: {bob: viewer}", "must be an admin",
                "signIn: {issuer: 'http://id.example.net', client: c, roles: {a: admin}}", "invalid issuer");
        for (Map.Entry<String, String> invalid : invalidConfigs.entrySet()) {
            String output = apply(manager, 2, pool + invalid.getKey());
            assertTrue(output.contains(invalid.getValue()) && output.lines().count() == 1, output);
            assertTrue(output.contains("fabric.yaml, line 2: "), output);
        }
        assertTrue(apply(manager, 1, pool + "operators: {bob: admin}").contains("would revoke admin"));
        assertTrue(apply(manager, 1, pool + "policy: {rules: [], tests: [{from: '*', to: '*', allow: [icmp]}]}")
                .contains("test 1 failed"));
        assertTrue(run(manager, 2, "apply", writeConfig(pool + "tokens: [{role: peer}]"))
                .contains("--secrets DIR"));
        assertEquals(before, view(manager).revision());
    }

    @Test
    void grantsNothingToSelfNamedNodeUntilItIsApproved() throws IOException {
        ManagerServer manager = bootstrap("m1");
        join(manager, "db-1", createToken(manager), "192.168.7.0/24", "10.0.0.0/16");
        join(manager, "db-2", createToken(manager, "--tag", "guest"));
        List<String> grants = List.of(
                "nodes: {db-1: {tags: [db]}}",
                "nodes: {db-1: {routes: [192.168.7.0/24]}}",
                "nodes: {db-1: {hub: true}}",
                "reservations: {db-1: [10.0.0.99]}",
                "dns: {domain: fabric.internal, records: {db: [db-1]}}",
                "policy: {rules: [{from: ['node:db-1'], to: ['*']}]}");
        Revision before = view(manager).revision();

        for (String grant : grants) {
            String output = apply(manager, 1, "pools: [10.9.0.0/16]\n" + grant);
            assertTrue(output.contains("fabric node approve db-1"), output);
        }
        assertEquals(NO_CHANGES, apply(manager, 0, run(manager, 0, "export")));
        assertEquals(before, view(manager).revision());
        assertTrue(apply(manager, 0, "nodes: {db-2: {}}").contains("1 change applied"));

        run(manager, 0, "node", "approve", "db-2", "db-1");
        for (String grant : grants) {
            assertTrue(apply(manager, 0, grant).contains(" applied."));
        }
    }

    @Test
    void namedTokenNeedsNoApprovalAndIsNotRecreatedAfterUse() throws IOException {
        ManagerServer manager = bootstrap("m1");
        String text = "tokens: [{role: peer, name: db-1}]\nnodes: {db-1: {tags: [db]}}";
        apply(manager, 0, text);
        assertTrue(apply(manager, 0, text).endsWith(NO_CHANGES));
        String tokenFile = view(manager).tokens().iterator().next().id() + ".token";

        join(
                manager,
                "db-1",
                Files.readString(secretsDir(manager).resolve(tokenFile)).strip());

        assertEquals("~ node db-1: tags [db]\n1 change applied.\n", apply(manager, 0, text));
    }

    @Test
    void resolvesOwnersAndValidatesReplacementsBeforeRevoking() throws IOException {
        ManagerServer manager = bootstrap("m1");
        String text = "tokens: [{role: peer, owner: bob}]\noperators: {admin: admin, ci: {role: operator, owner: bob}}";
        apply(manager, 0, text);
        run(manager, 0, "user", "rename", "bob", "robert");
        createToken(manager, "--owner", "eve");
        run(manager, 0, "user", "remove", "eve", "--yes", "--no-wait");
        Revision before = view(manager).revision();

        assertEquals(NO_CHANGES, apply(manager, 0, text));
        assertEquals(NO_CHANGES, apply(manager, 0, text.replace("bob", User.idOf("", "bob"))));
        assertTrue(apply(manager, 2, text.replace("bob}]", "eve}]")).contains("was removed"));
        assertTrue(apply(manager, 2, text.replace("bob}}", "eve}}")).contains("was removed"));
        assertTrue(apply(manager, 2, text.replace("}}", ", ttl: 367d}}")).contains("1s to 366d"));
        assertTrue(apply(manager, 2, text.replace("}}", ", tags: []}}")).contains("must not be empty"));
        assertEquals(before, view(manager).revision());
    }

    @Test
    void removingTheOwnerOfTheCallersCredentialWarnsAndSucceeds() throws IOException {
        ManagerServer manager = bootstrap("m1");
        apply(manager, 0, "operators: {admin: admin, bob: {role: admin, owner: bob}}");
        createToken(manager, "--owner", "bob-3f9c01ab");
        String context = secretsDir(manager).resolve("bob.json").toString();

        CapturedCliResult result = CapturedCliResult.execute("user", "remove", "bob", "--yes", "--context", context);

        assertExitCode(0, result);
        assertLinesMatch(
                Stream.of(".*bob-3f9c01ab may be the same person.*", ".*the credential that you are using.*"),
                result.err().lines());
    }

    @Test
    void exportOmitsTheNodesOfTenants() throws IOException {
        ManagerServer manager = bootstrap("m1");
        apply(manager, 0, "policy: {rules: []}");
        run(manager, 0, "tenant", "create", "acme");
        join(manager, "box", createToken(manager, "--tenant", "acme", "--tag", "camera"));

        CapturedCliResult result = CapturedCliResult.executeIn(cluster.dataDirectory("m1"), "export");
        String exported = result.out();

        assertFalse(exported.contains("acme"), exported);
        assertEquals("The export omits 1 tenant; use --tenants to include all.\n", result.err());
        run(manager, 0, "node", "tag", "box.acme", "+upgraded");
        assertEquals(NO_CHANGES, apply(manager, 0, exported));
    }

    @Test
    void createsListedTenantsAndRemovesNone() throws IOException {
        ManagerServer manager = bootstrap("m1");
        String tenants = "tenants: {acme: {policy: {rules: []}}, globex: {}}";
        String reservation = "reservations: {box.acme: [10.0.0.99]}\n";

        assertTrue(apply(manager, 2, tenants).contains("needs an access policy"));
        assertTrue(apply(manager, 0, reservation).contains("is skipped: tenant acme does not exist"));
        assertTrue(apply(manager, 2, "tenants: {acme: {policy: {rules: [{from: ['role:peer'], to: ['*']}]}}}")
                .contains("line 1: the policy of a tenant can have only"));
        assertEquals("""
                + policy
                + tenant acme
                ~ tenant acme: policy
                + tenant globex
                + reservation 10.0.0.99 for box.acme
                5 changes applied.
                """, apply(manager, 0, "policy: {rules: []}\n" + reservation + tenants));
        assertEquals(NO_CHANGES, apply(manager, 0, "tenants: {acme: {}}"));
    }

    @Test
    void tokenOfATenantIsNeitherExportedNorRevoked() throws IOException {
        ManagerServer manager = bootstrap("m1");
        apply(manager, 0, "policy: {rules: []}");
        run(manager, 0, "tenant", "create", "acme");
        createToken(manager, "--tenant", "acme", "--tag", "camera");

        // Applied later, an entry without the tenant would admit the customer's machines as the cluster's own.
        String exported = run(manager, 0, "export");

        assertFalse(exported.contains("camera"), exported);
        assertEquals(NO_CHANGES, apply(manager, 0, "tokens: []"));
        assertTrue(apply(manager, 2, "tokens: [{role: peer, name: box.acme}]").contains("token of a tenant"));
    }
}
