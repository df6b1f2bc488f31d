package io.wgfabric.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.manager.server.TestCluster;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;

@ResourceLock(Resources.SYSTEM_PROPERTIES)
class ConfirmationPromptTest {
    private static final InputStream ORIGINAL_STDIN = System.in;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    @AfterEach
    void restoreTerminal() {
        System.clearProperty("fabric.terminal");
        System.clearProperty("fabric.terminal.in");
        System.setIn(ORIGINAL_STDIN);
    }

    /** Simulates a user typing the text at a terminal. */
    private static void simulateInput(String text) {
        System.setProperty("fabric.terminal", "true");
        System.setProperty("fabric.terminal.in", "true");
        System.setIn(new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)));
    }

    private CapturedCliResult run(String... arguments) {
        String[] args = new String[arguments.length + 2];
        System.arraycopy(arguments, 0, args, 0, arguments.length);
        args[arguments.length] = "--data";
        args[arguments.length + 1] = root.resolve("m1").toString();
        return CapturedCliResult.execute(args);
    }

    private String createOperator(String name) {
        CapturedCliResult result = run(
                "operator",
                "create",
                name,
                "--role",
                "viewer",
                "--out",
                root.resolve(name + ".json").toString());
        assertEquals(0, result.exitCode(), result.err());
        return name;
    }

    @Test
    void promptsOnlyOnTerminal() throws Exception {
        try (TestCluster cluster = new TestCluster(root)) {
            cluster.init("m1");
            String alice = createOperator("alice");

            simulateInput("no\n");
            CapturedCliResult declined = run("operator", "revoke", alice);
            assertEquals(1, declined.exitCode());
            assertEquals(
                    "Permanently revoke the credential of alice? [y/N] fabric: aborted; nothing was changed",
                    declined.err().strip());
            simulateInput("");
            assertEquals(1, run("operator", "revoke", alice).exitCode(), "end of input must not confirm");
            assertTrue(run("operator", "list").out().contains("alice"));

            simulateInput("y\n");
            assertEquals(0, run("operator", "revoke", alice).exitCode());
            assertFalse(run("operator", "list").out().contains("alice"));

            simulateInput("");
            assertEquals(
                    0, run("operator", "revoke", createOperator("bob"), "--yes").exitCode());
            System.clearProperty("fabric.terminal.in");
            CapturedCliResult script = run("operator", "revoke", createOperator("carol"));
            assertEquals(0, script.exitCode());
            assertEquals("", script.err());
        }
    }

    @Test
    void destructiveCommandsRequireConfirmation() {
        for (String line :
                new String[] {"node remove web-1", "token revoke t-0123456789abc --cascade", "operator revoke alice"}) {
            simulateInput("n\n");

            CapturedCliResult result = run(line.split(" ", -1));

            assertEquals(1, result.exitCode(), line);
            assertTrue(result.err().endsWith("? [y/N] fabric: aborted; nothing was changed\n"), result.err());
        }
    }
}
