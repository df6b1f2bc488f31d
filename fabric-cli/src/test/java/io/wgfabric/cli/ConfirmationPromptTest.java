package io.wgfabric.cli;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;
import tools.jackson.databind.JsonNode;

@ResourceLock(Resources.SYSTEM_PROPERTIES)
class ConfirmationPromptTest extends ClusterTestBase {
    private static final InputStream ORIGINAL_STDIN = System.in;

    @AfterEach
    void restoreTerminal() {
        System.clearProperty("fabric.terminal");
        System.clearProperty("fabric.terminal.in");
        System.setIn(ORIGINAL_STDIN);
    }

    private static void simulateInput(String text) {
        System.setProperty("fabric.terminal", "true");
        System.setProperty("fabric.terminal.in", "true");
        System.setIn(new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)));
    }

    private CapturedCliResult run(String... arguments) {
        return CapturedCliResult.executeIn(root.resolve("m1"), arguments);
    }

    private String createOperator(String name) {
        String file = root.resolve(name + ".json").toString();
        assertExitCode(0, run("operator", "create", name, "--role", "viewer", "--out", file));
        return name;
    }

    @Test
    void promptsOnlyOnTerminal() throws Exception {
        cluster.init("m1");
        String alice = createOperator("alice");

        simulateInput("no\n");
        CapturedCliResult declined = run("operator", "revoke", alice);
        assertExitCode(1, declined);
        assertEquals(
                "Permanently revoke the credential of alice? [y/N] fabric: aborted; nothing was changed",
                declined.err().strip());
        simulateInput("");
        assertEquals(1, run("operator", "revoke", alice).exitCode(), "end of input must not confirm");
        assertTrue(run("operator", "list").out().contains("alice"));

        simulateInput("y\n");
        assertExitCode(0, run("operator", "revoke", alice));
        assertFalse(run("operator", "list").out().contains("alice"));

        simulateInput("");
        assertExitCode(0, run("operator", "revoke", createOperator("bob"), "--yes"));
        System.clearProperty("fabric.terminal.in");
        CapturedCliResult script = run("operator", "revoke", createOperator("carol"));
        assertExitCode(0, script);
        assertEquals("", script.err());
    }

    @Test
    void destructiveCommandsRequireConfirmation() throws Exception {
        cluster.init("m1");
        assertExitCode(0, run("token", "create", "--role", "peer", "--owner", "alice"));
        for (String line : List.of(
                "node remove m1",
                "token revoke t-0123456789abc --cascade",
                "operator revoke alice",
                "user remove alice")) {
            simulateInput("n\n");

            CapturedCliResult result = run(line.split(" ", -1));

            assertEquals(1, result.exitCode(), line);
            assertTrue(result.err().endsWith("? [y/N] fabric: aborted; nothing was changed\n"), result.err());
        }
    }

    @Test
    void nodeRemovalNamesTheSharedTokenBeforeItAsks() throws Exception {
        cluster.init("m1");
        JsonNode token = run("token", "create", "--role", "peer", "--uses", "5", "-o", "json")
                .json();
        for (String name : List.of("web-1", "web-2", "web-3")) {
            TestCluster.joinAsPeer(
                    new LocalNodeStore(root.resolve(name)),
                    name,
                    token.path("token").asString());
        }
        simulateInput("n\n");

        assertEquals(
                """
                Join token %s will be revoked.
                1 other node joined with it and will stay in the cluster.
                Permanently remove nodes web-1, web-2? [y/N] fabric: aborted; nothing was changed
                """.formatted(token.path("id").asString()),
                run("node", "remove", "web-1", "web-2").err());
    }
}
