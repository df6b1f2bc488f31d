package io.wgfabric.cli.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.cli.FabricMain;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the forwarding of CLI commands to the local manager process. They must behave as they do without forwarding.
 */
@Timeout(180)
@Tag("slow")
class ForwardedCommandTest {
    /** The maximum number of classes that the CLI may load. Running a command in-process loads about 4,500. */
    private static final int MAX_LOADED_CLASSES = 1_150;

    @TempDir
    private static Path directory;

    private static ManagerProcess manager;

    private record CliResult(int exit, String out, String err, List<String> classes) {
        boolean ranLocally() {
            return classes.stream().anyMatch(line -> line.contains(" picocli.CommandLine "));
        }
    }

    @BeforeAll
    static void start() throws IOException {
        manager = new ManagerProcess(directory, "m1");
        manager.init(Map.of("FABRIC_LOG_FORMAT", "json"));
    }

    @AfterAll
    static void stop() {
        manager.close();
    }

    /** Runs the CLI in a new JVM. If {@code terminalInput} is empty, the CLI has no terminal. */
    private static CliResult runCli(String terminalInput, String... arguments) throws Exception {
        Path runDirectory = Files.createTempDirectory(directory, "typed");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Xlog:class+load:file=" + runDirectory.resolve("classes"),
                "-Dfabric.terminal=" + !terminalInput.isEmpty(),
                "-Dfabric.terminal.in=" + !terminalInput.isEmpty(),
                "-cp",
                System.getProperty("java.class.path"),
                FabricMain.class.getName()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectInput(Files.writeString(runDirectory.resolve("in"), terminalInput)
                        .toFile())
                .redirectError(runDirectory.resolve("err").toFile());
        builder.environment()
                .putAll(Map.of("FABRIC_DATA", manager.dataDirectory().toString(), "TERM", "xterm", "NO_COLOR", ""));
        Process process = builder.start();
        String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new CliResult(
                process.waitFor(),
                out,
                Files.readString(runDirectory.resolve("err")),
                Files.readAllLines(runDirectory.resolve("classes")));
    }

    /** Runs a CLI command in the manager process. Retries if forwarding times out, as on a busy machine. */
    private static CliResult runDelegated(String terminalInput, String... arguments) {
        return await().atMost(Duration.ofMinutes(1))
                .until(() -> runCli(terminalInput, arguments), result -> !result.ranLocally());
    }

    private static Path socket() {
        return NodeDataFileName.API_SOCKET.in(DataDirectory.nodeDirectory(manager.dataDirectory()));
    }

    @Test
    void delegatedStatusLoadsFewClassesAndMatchesLocalOutput() throws Exception {
        CliResult delegated = runDelegated("\n", "status");
        Path context = manager.dataDirectory().resolve("operator.json");
        CliResult local = runCli("\n", "status", "--context", context.toString());

        int loaded = delegated.classes().size();
        assertTrue(loaded < MAX_LOADED_CLASSES, "the delegated command loaded too many classes: " + loaded);
        assertTrue(local.ranLocally());
        assertEquals(local.out(), delegated.out());
        assertTrue(delegated.out().contains("m1"), delegated.out());
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(socket())));
    }

    @Test
    void preservesErrorMessageAndExitStatus() throws Exception {
        CliResult result = runDelegated("", "node", "show", "nobody");

        assertEquals(
                List.of(1, "", "fabric: node not found; see 'fabric node list'\n"),
                List.of(result.exit(), result.out(), result.err()));
    }

    @Test
    void promptsOnCallersTerminal() throws Exception {
        CliResult result = runDelegated("n\n", "node", "remove", "m1");

        assertEquals(1, result.exit());
        assertTrue(result.err().endsWith("[y/N] fabric: aborted; nothing was changed\n"), result.err());
    }

    @Test
    void commandWithFileArgumentRunsLocally() throws Exception {
        Files.writeString(directory.resolve("policy.yaml"), "rules: []");

        CliResult result = runCli("", "policy", "test", "policy.yaml");

        assertTrue(result.ranLocally());
        assertEquals(0, result.exit(), result.err());
    }

    @Test
    void runsLocallyWhenManagerHangs() throws Exception {
        manager.signal("STOP");
        try {
            CliResult result = runCli("", "context", "list");

            assertTrue(result.ranLocally());
            assertEquals(0, result.exit(), result.err());
        } finally {
            manager.signal("CONT");
        }
    }
}
