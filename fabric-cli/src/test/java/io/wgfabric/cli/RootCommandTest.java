package io.wgfabric.cli;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;

class RootCommandTest {
    @TempDir
    private static Path root;

    private static TestCluster cluster;

    private static ManagerServer server;

    @BeforeAll
    static void start() throws Exception {
        cluster = new TestCluster(root);
        server = cluster.init("m1");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static CapturedCliResult run(String... arguments) {
        return CapturedCliResult.execute(RootCommand.commandLine(arguments), arguments);
    }

    private static CapturedCliResult asAdmin(String... arguments) {
        Path file = cluster.dataDirectory("m1").resolve("operator.json");
        return run(CapturedCliResult.concat(arguments, "--context", file.toString()));
    }

    @Test
    void printsVersionAndHelp() {
        assertTrue(run("--version").out().startsWith("fabric "));
        assertExitCode(0, run("--help"));
        assertTrue(run("token", "create", "--help").out().contains("fabric token create --role manager"));
    }

    @Test
    void loadsOnlyRequestedSubcommand() {
        Set<String> all = RootCommand.commandLine().getSubcommands().keySet();
        for (String name : all) {
            Set<String> loaded =
                    RootCommand.commandLine(name, "--help").getSubcommands().keySet();
            assertEquals(Set.of(name), loaded);
        }
        assertEquals(all, RootCommand.commandLine("--help").getSubcommands().keySet());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "token",
                "no-such-command",
                "token create",
                "token create --role king",
                "token create --role peer --address here",
                "token create --role peer --ttl soon",
                "token create --role peer --uses 0",
                "status -o xml",
                "server init --pool nonsense",
                "node quarantine m1"
            })
    void usageErrorPrintsOneLineAndExitsWith2(String arguments) {
        CapturedCliResult result = run(arguments.isEmpty() ? new String[0] : arguments.split(" ", -1));

        assertExitCode(2, result);
        assertTrue(result.errorLine().contains("--help"));
    }

    @Test
    void backupIsPrivateVerifiableAndNeverOverwritten() throws Exception {
        Path file = root.resolve("fabric.backup");
        CapturedCliResult backup = asAdmin("backup", file.toString());

        assertExitCode(0, backup);
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
        assertTrue(backup.out().contains("sealing.key"), backup.out());
        String key = cluster.dataDirectory("m1").resolve("sealing.key").toString();
        CapturedCliResult checked = run("restore", file.toString(), "--backup-key", key, "--check");
        assertExitCode(0, checked);
        assertTrue(checked.out().contains("Backup verified: cluster "), checked.out());
        assertTrue(asAdmin("backup", file.toString()).errorLine().contains("already exists"));
        assertTrue(asAdmin("backup", root.toString()).errorLine().contains("is a directory"));
        assertTrue(asAdmin("backup", root + "/missing/file").errorLine().contains("there is no directory"));
        Files.write(file, new byte[] {1, 2, 3});
        CapturedCliResult corrupt = run("restore", file.toString(), "--backup-key", key);
        assertExitCode(1, corrupt);
        assertTrue(corrupt.errorLine().contains("not a WireGuard Fabric backup file"));
    }

    @Test
    void restoreOfOnlyManagerMentionsNoOthers() throws Exception {
        String file = root.resolve("single.backup").toString();
        assertExitCode(0, asAdmin("backup", file));
        var free = TestCluster.settings("m1");

        CapturedCliResult restored = run(
                "restore",
                file,
                "--backup-key=" + cluster.dataDirectory("m1").resolve("sealing.key"),
                "--data=" + root.resolve("restored"),
                "--no-tunnel",
                "--advertise=127.0.0.1",
                "--port=" + free.port(),
                "--replication-port=" + free.replicationPort());

        assertExitCode(0, restored);
        assertFalse(restored.out().contains("other managers"), restored.out());
    }

    @Test
    void peerRunAcceptsManagerOption() {
        String missingDir = root.resolve("nowhere").toString();

        assertTrue(run("peer", "run", "--data", missingDir).errorLine().contains("no joined node found"));
        CapturedCliResult withManager =
                run("peer", "run", "--data", missingDir, "--manager", "m9.example.net,192.0.2.1:7000");
        assertTrue(withManager.errorLine().contains("no joined node found"));
    }

    @Test
    void recoverRejectsRunningManager() {
        CapturedCliResult rejected =
                run("server", "recover", "--data", cluster.dataDirectory("m1").toString(), "--yes");

        assertExitCode(1, rejected);
        assertTrue(rejected.errorLine().contains("in use by a running manager"));
    }

    @Test
    void recoverIsDryRunWithoutYes() throws Exception {
        cluster.init("alone").close();
        String data = cluster.dataDirectory("alone").toString();

        CapturedCliResult dryRun = run("server", "recover", "--data", data);
        CapturedCliResult confirmed = run("server", "recover", "--data", data, "--yes", "--reason", "a test");

        assertExitCode(0, dryRun);
        assertTrue(dryRun.out().contains("Nothing was changed."), dryRun.out());
        assertExitCode(0, confirmed);
        assertTrue(confirmed.out().contains("fabric server run --data " + data), confirmed.out());
    }

    @Test
    void eraseRequiresYesAndStoppedManager() throws Exception {
        Path data = cluster.dataDirectory("erased");
        ManagerServer manager = cluster.init("erased");
        assertExitCode(1, run("server", "erase", "--data", data.toString(), "--yes"));
        manager.close();
        assertExitCode(1, run("server", "erase", "--data", data.toString()));
        assertTrue(ManagerServer.exists(data));

        assertExitCode(0, run("server", "erase", "--data", data.toString(), "--yes"));

        assertEquals(List.of(), List.of(Objects.requireNonNull(data.toFile().list())));
    }

    @Test
    void createsListsAndRevokesToken() {
        CapturedCliResult created =
                asAdmin("token", "create", "--role", "peer", "--ttl", "30m", "--tag", "a", "-o", "json");
        assertExitCode(0, created);
        String id = created.json().path("id").asString();

        assertTrue(asAdmin("token", "list").out().contains(id));
        assertExitCode(0, asAdmin("token", "revoke", id));
        assertEquals(
                "revoked",
                asAdmin("token", "show", id, "-o", "json").json().path("state").asString());
    }

    @Test
    void tokenCreatePrintsJoinCommand() {
        CapturedCliResult created = asAdmin("token", "create", "--role", "mgmt");

        assertTrue(created.out().contains("    fabric server join --token ey"), created.out());
    }

    @Test
    void statusSupportsTableJsonAndYaml() {
        String id = server.self().id().text();

        assertTrue(asAdmin("status").out().contains("leader"));
        JsonNode json = asAdmin("status", "-o", "json").json();
        assertEquals(id, json.path("leader").path("id").asString());
        assertTrue(asAdmin("status", "-o", "yaml").out().contains("manager:\n  id: " + id + "\n  name: m1\n"));
    }

    @Test
    void listsNodesAsTable() {
        List<String> lines = asAdmin("node", "list").out().lines().toList();

        assertTrue(lines.get(0).startsWith("ID "));
        assertTrue(lines.stream().anyMatch(row -> row.contains("   m1 ")));
        assertEquals(
                "m1",
                asAdmin("node", "show", "m1", "-o", "json").json().path("name").asString());
    }

    @Test
    void listsAuditEntries() {
        assertTrue(asAdmin("audit", "--after", "0").out().contains("bootstrap-cluster"));
    }

    @Test
    void filtersAuditEntriesAndShowsNames() {
        assertExitCode(0, asAdmin("token", "create", "--role", "peer", "--tag", "audited"));

        String found = asAdmin("audit", "--actor", "admin", "--since", "1h", "--rejected=false")
                .out();
        assertTrue(found.contains("operator:admin") && found.contains("+tags=audited"), found);
        for (String filter : List.of("--actor=bob", "--target=db", "--action=tag-node", "--until=1h", "--rejected")) {
            CapturedCliResult result = asAdmin("audit", "--search", "audited", filter, "-o", "json");
            assertExitCode(0, result);
            assertEquals(0, result.json().size(), filter);
        }
        assertExitCode(2, asAdmin("audit", "--verify", "--actor", "admin"));
        assertTrue(asAdmin("audit", "--actor=bob").out().startsWith("No audit entries found."));
        assertTrue(asAdmin("audit", "--since=1h", "--until=2h").err().contains("--since must be before --until"));
    }

    @Test
    void verifiesAuditLogOnlineAndFromExport() throws Exception {
        Path file = root.resolve("audit.jsonl");
        assertExitCode(0, asAdmin("token", "create", "--role", "peer"));

        CapturedCliResult online = asAdmin("audit", "--verify");
        assertExitCode(0, online);
        assertTrue(online.out().contains("The chain is complete"), online.out());
        assertExitCode(0, asAdmin("audit", "export", file.toString()));
        CapturedCliResult offline = run("audit", "--verify", "--file", file.toString(), "-o", "json");
        assertExitCode(0, offline);
        List<String> lines = Files.readAllLines(file);
        assertEquals(lines.size(), offline.json().path("last").asInt());

        List<String> altered = new ArrayList<>(lines);
        altered.set(1, altered.get(1).replace("accepted", "accept3d"));
        Files.write(file, altered);
        String[] verify = {"audit", "--verify", "--file", file.toString()};
        assertTrue(run(verify).errorLine().contains("entry 2 was modified"));
        Files.write(file, List.of(lines.get(0).replace("\"detail\":\"", "\"detail\":\"forged ")));
        assertTrue(run(verify).err().contains("the detail of entry 1 was edited"));
        Files.write(file, List.of(lines.get(0), lines.get(2)));
        assertTrue(run(verify).errorLine().contains("audit log has a gap"));
        Files.write(file, List.of("{"));
        assertTrue(run(verify).errorLine().contains("line 1"));
        assertExitCode(2, run("audit", "--file", file.toString()));
    }

    @Test
    @Tag("slow")
    void followsAuditLogWithoutGapsOrDuplicates() throws Exception {
        StringWriter out = new StringWriter();
        CommandLine commandLine = RootCommand.commandLine();
        commandLine.setOut(new PrintWriter(out, true)).setErr(new PrintWriter(new StringWriter(), true));
        String context = cluster.dataDirectory("m1").resolve("operator.json").toString();
        Thread follower = new Thread(
                () -> commandLine.execute("audit", "--follow", "--after", "0", "-o", "json", "--context", context),
                "follower");
        follower.start();
        try {
            for (int i = 0; i < 3; i++) {
                int before = out.toString().split("create-token", -1).length;
                assertExitCode(0, asAdmin("token", "create", "--role", "peer"));
                await().atMost(Duration.ofSeconds(60))
                        .until(() -> out.toString().split("create-token", -1).length > before);
            }
        } finally {
            follower.interrupt();
            follower.join(20_000);
        }
        List<Long> numbers = out.toString()
                .lines()
                .map(text -> Json.mapper().readTree(text).at("/entry/number").asLong())
                .toList();
        assertEquals(LongStream.rangeClosed(1, numbers.size()).boxed().toList(), numbers);
        assertFalse(follower.isAlive());
    }

    @Test
    void authenticatesWithDataDirectory() {
        assertExitCode(0, run("status", "--data", cluster.dataDirectory("m1").toString()));
    }

    @Test
    void rejectionPrintsOneLineAndExitsWith1() {
        for (String arguments : List.of(
                "node show nobody",
                "node remove m1",
                "node quarantine m1 --reason test",
                "token show t-0123456789abc",
                "token create --role peer --address 203.0.113.1")) {
            CapturedCliResult result = asAdmin(arguments.split(" ", -1));

            assertEquals(1, result.exitCode(), arguments);
            assertFalse(result.errorLine().isEmpty());
        }
    }

    @Test
    void missingCredentialPrintsOneLineError() {
        CapturedCliResult result =
                run("status", "--data", root.resolve("nothing").toString());

        assertExitCode(1, result);
        assertTrue(result.errorLine().contains("--context"));
    }

    @Test
    void errorListsUnreachableManagers() throws Exception {
        String file = Files.readString(cluster.dataDirectory("m1").resolve("operator.json"));
        Path unreachable = Files.writeString(
                root.resolve("other.json"), file.replace(":" + server.settings().port(), ":" + TestCluster.freePort()));

        CapturedCliResult result = run("status", "--context", unreachable.toString());

        assertExitCode(1, result);
        assertTrue(result.errorLine().contains("cannot reach any manager at 127.0.0.1:"), result.err());
    }

    @Test
    @Tag("slow")
    void toleratesSlowTlsHandshake() throws Exception {
        String file = Files.readString(cluster.dataDirectory("m1").resolve("operator.json"));
        int port = server.settings().port();
        try (DelayingProxy proxy = new DelayingProxy(port, Duration.ofMillis(2_500))) {
            Path slow = Files.writeString(root.resolve("slow.json"), file.replace(":" + port, ":" + proxy.port()));

            CapturedCliResult result = run("status", "--context", slow.toString());

            assertExitCode(0, result);
        }
    }

    @Test
    @Tag("slow")
    void watchStreamToleratesSlowTlsHandshake() throws Exception {
        LocalNodeStore manager = new LocalNodeStore(cluster.dataDirectory("m1").resolve("node"));
        try (DelayingProxy proxy = new DelayingProxy(server.settings().port(), Duration.ofMillis(2_500))) {
            ControlPlaneClient client = NodeClientFactory.of(manager, List.of("127.0.0.1:" + proxy.port()));
            int connections = 0;
            for (int stream = 1; stream <= 2; stream++) {
                try (InputStream lines = client.openStream("/v1/watch")) {
                    assertTrue(lines.read() > 0);
                }
                // The first connection times out early; later ones use a timeout based on the observed connect time.
                connections = proxy.connections();
                assertTrue(connections <= 1 + stream, connections + " connections for " + stream + " streams");
            }
            assertTrue(connections >= 2, "the first connection should have timed out");
        }
    }

    @Test
    void corruptContextPrintsOneLineError() throws Exception {
        Path corrupt = Files.writeString(root.resolve("corrupt.json"), "{");

        CapturedCliResult result = run("status", "--context", corrupt.toString());

        assertExitCode(1, result);
        assertTrue(result.errorLine().contains("is not a valid operator credential file"));
    }

    @Test
    void serverStartFailurePrintsOneLineError() throws Exception {
        String data = root.resolve("new").toString();
        try (ServerSocket occupied = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            for (String arguments : List.of(
                    "init --bind 127.0.0.1 --port " + occupied.getLocalPort(),
                    "init --bind 127.0.0.1 --port " + TestCluster.freePort() + " --replication-port "
                            + TestCluster.freePort() + " --pool 8.8.8.0/24",
                    "join --token nonsense --bind 127.0.0.1 --port " + TestCluster.freePort() + " --replication-port "
                            + TestCluster.freePort(),
                    "run")) {
                String command = "server " + arguments + (arguments.equals("run") ? "" : " --advertise 127.0.0.1")
                        + " --no-tunnel --data " + data;
                CapturedCliResult result = run(command.split(" ", -1));

                assertEquals(1, result.exitCode(), arguments);
                assertFalse(result.errorLine().isEmpty());
                assertFalse(Files.exists(Path.of(data)), arguments);
            }
        }
    }

    @Test
    void verbosePrintsStackTrace() {
        CapturedCliResult result = asAdmin("--verbose", "node", "show", "nobody");

        assertTrue(result.err().lines().count() > 1);
    }

    @Test
    void operatorCredentialWorksUntilRevoked() throws Exception {
        String file = root.resolve("alice.json").toString();
        CapturedCliResult created = asAdmin("operator", "create", "alice", "--role", "viewer", "--out", file);
        assertExitCode(0, created);
        assertFalse(created.out().contains("wgfop."), created.out());
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(Path.of(file))));

        assertExitCode(0, run("token", "list", "--context", file));
        CapturedCliResult rejected = run("token", "create", "--role", "peer", "--context", file);
        assertExitCode(1, rejected);
        assertTrue(
                rejected.errorLine()
                        .contains("permission denied: this needs the role operator, but alice has the role viewer"),
                rejected.err());
        assertTrue(asAdmin("operator", "list").out().contains("alice"));

        assertExitCode(0, asAdmin("operator", "revoke", "alice"));
        CapturedCliResult revoked = run("token", "list", "--context", file);
        assertExitCode(1, revoked);
        assertTrue(revoked.errorLine().contains("revoked"), revoked.err());
    }

    @Test
    void operatorCreatePrintsCredentialOnceAndNeverOverwrites() throws Exception {
        CapturedCliResult printed = asAdmin("operator", "create", "bob", "--role", "operator", "-o", "json");
        assertExitCode(0, printed);
        assertTrue(printed.json().path("file").path("credential").asString().startsWith("wgfop."));
        assertFalse(asAdmin("operator", "list", "-o", "json").out().contains("wgfop."));

        Path occupied = Files.writeString(root.resolve("taken.json"), "mine");
        CapturedCliResult exists =
                asAdmin("operator", "create", "carol", "--role", "admin", "--out", occupied.toString());
        assertExitCode(1, exists);
        assertTrue(exists.errorLine().contains("exists"), exists.err());
        assertEquals("mine", Files.readString(occupied));
        assertFalse(asAdmin("operator", "list").out().contains("carol"));
    }

    @Test
    void rejectsRevokingLastAdmin() {
        CapturedCliResult rejected = asAdmin("operator", "revoke", "admin");
        assertExitCode(1, rejected);
        assertTrue(rejected.errorLine().contains("last admin"), rejected.err());
    }
}
