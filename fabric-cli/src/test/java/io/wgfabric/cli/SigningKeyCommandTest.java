package io.wgfabric.cli;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.JoinClient;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.Role;
import io.wgfabric.manager.server.ManagerServer;
import io.wgfabric.manager.server.TestCluster;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

@Tag("integration")
class SigningKeyCommandTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    private record ExecutionResult(int exit, String out, String err) {}

    private ExecutionResult run(String... arguments) {
        List<String> args = new ArrayList<>(List.of("key"));
        args.addAll(List.of(arguments));
        args.add("--data");
        args.add(root.resolve("m1").toString());
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        CommandLine commandLine = FabricCommand.commandLine();
        commandLine.setOut(new PrintWriter(out, true)).setErr(new PrintWriter(err, true));
        return new ExecutionResult(commandLine.execute(args.toArray(String[]::new)), out.toString(), err.toString());
    }

    private String row(String key) {
        return run("list")
                .out()
                .lines()
                .filter(line -> line.startsWith(key))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void retiringCaRequiresYesWhileNodesHaveOldCertificates() throws Exception {
        try (TestCluster cluster = new TestCluster(root)) {
            ManagerServer manager = cluster.init("m1");
            JoinClient.join(
                    new NodeStore(root.resolve("p1")),
                    new JoinClient.JoinOptions(
                            TestCluster.issueToken(manager, Role.PEER, 1),
                            Role.PEER,
                            new NodeName("p1"),
                            null,
                            TestCluster.freePort(),
                            TestCluster.freePort(),
                            "127.0.0.1",
                            null));
            await().atMost(TIMEOUT)
                    .until(() -> manager.fabric().view().cluster().orElseThrow().level() >= 2);
            assertTrue(run("list").out().lines().findFirst().orElseThrow().matches("KEY +STATE .* OUTDATED NODES"));

            assertEquals(0, run("rotate", "ca").exit());
            ExecutionResult concurrentRotation = run("rotate", "netmap");
            assertEquals(1, concurrentRotation.exit());
            assertTrue(
                    concurrentRotation.err().contains("CA and the netmap signing key cannot be rotated"),
                    concurrentRotation.err());
            // The manager switches to the new CA automatically; the peer does not, because it has no agent.
            await().atMost(TIMEOUT).until(() -> row("ca").matches("ca +retiring +2 +1 +2 .* 1"));
            ExecutionResult unconfirmed = run("retire", "ca");
            assertEquals(1, unconfirmed.exit());
            assertTrue(
                    unconfirmed
                            .err()
                            .contains(
                                    ": 1 node(s) may not have a certificate from the new CA and would have to rejoin; wait"),
                    unconfirmed.err());
            assertTrue(row("ca").contains("retiring"));

            ExecutionResult retired = run("retire", "ca", "--yes");
            assertEquals(0, retired.exit(), retired.err());
            await().atMost(TIMEOUT).until(() -> row("ca").matches("ca +stable +2 +2 +2 .* 1"));
            assertTrue(row("token").matches("token +stable .* -"));
        }
    }
}
