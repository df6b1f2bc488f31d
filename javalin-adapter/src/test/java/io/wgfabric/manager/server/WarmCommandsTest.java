package io.wgfabric.manager.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.NodeStore;
import io.wgfabric.javalin.cli.Start;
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

/** Commands that are typed on a manager's machine are run by its process, and nobody can tell but by their speed. */
@Timeout(180)
@SuppressWarnings("NullAway.Init")
@Tag("integration")
class WarmCommandsTest {
    /** A Java that says hello loads some 450 classes, and a command that runs by itself ten times as many. */
    private static final int MOST_CLASSES = Runtime.version().feature() == 17 ? 1_000 : 1_150;

    @TempDir
    private static Path folder;

    private static ManagerProcess manager;

    private record Typed(int exit, String out, String err, List<String> classes) {
        boolean ranItself() {
            return classes.stream().anyMatch(line -> line.contains(" picocli.CommandLine "));
        }
    }

    @BeforeAll
    static void start() throws IOException {
        manager = new ManagerProcess(folder, "m1");
        manager.init(Map.of("FABRIC_LOG_FORMAT", "json"));
    }

    @AfterAll
    static void stop() {
        manager.close();
    }

    /** @param answer what somebody types at a terminal; empty for no terminal */
    private static Typed type(String answer, String... arguments) throws Exception {
        Path here = Files.createTempDirectory(folder, "typed");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Xlog:class+load:file=" + here.resolve("classes"),
                "-Dfabric.terminal=" + !answer.isEmpty(),
                "-Dfabric.terminal.in=" + !answer.isEmpty(),
                "-cp",
                System.getProperty("java.class.path"),
                Start.class.getName()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectInput(Files.writeString(here.resolve("in"), answer).toFile())
                .redirectError(here.resolve("err").toFile());
        builder.environment().putAll(Map.of("FABRIC_DATA", manager.data().toString(), "TERM", "xterm", "NO_COLOR", ""));
        Process process = builder.start();
        String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Typed(
                process.waitFor(),
                out,
                Files.readString(here.resolve("err")),
                Files.readAllLines(here.resolve("classes")));
    }

    /** Types a command until the manager has run it: on a busy machine it may not take one in time. */
    private static Typed warm(String answer, String... arguments) {
        return await().atMost(Duration.ofMinutes(1)).until(() -> type(answer, arguments), typed -> !typed.ranItself());
    }

    private static Path socket() {
        return manager.data().resolve(NodeStore.COMMAND_SOCKET);
    }

    @Test
    void statusLoadsFewClassesAndPrintsWhatItPrintsByItself() throws Exception {
        Typed warm = warm("\n", "status");
        Typed cold = type(
                "\n",
                "status",
                "--context",
                manager.data().resolve("operator.json").toString());

        assertTrue(warm.classes().size() < MOST_CLASSES, warm.classes().size() + " classes");
        assertTrue(cold.ranItself());
        assertEquals(cold.out(), warm.out());
        assertTrue(warm.out().contains("m1"), warm.out());
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(socket())));
    }

    @Test
    void aRefusalKeepsItsLineAndItsExitStatus() throws Exception {
        Typed typed = warm("", "node", "show", "nobody");

        assertEquals(
                List.of(1, "", "fabric: no node has this id or name; see 'fabric node list'\n"),
                List.of(typed.exit(), typed.out(), typed.err()));
    }

    @Test
    void aQuestionIsAskedAtTheCallersTerminal() throws Exception {
        Typed typed = warm("n\n", "node", "remove", "m1");

        assertEquals(1, typed.exit());
        assertTrue(typed.err().endsWith("[y/N] fabric: nothing was changed\n"), typed.err());
    }

    @Test
    void aFileIsReadByTheCallerInItsOwnFolder() throws Exception {
        Files.writeString(folder.resolve("policy.yaml"), "rules: []");

        Typed typed = type("", "policy", "test", "policy.yaml");

        assertTrue(typed.ranItself());
        assertEquals(0, typed.exit(), typed.err());
    }

    @Test
    void aManagerThatHangsIsNotWaitedFor() throws Exception {
        manager.signal("STOP");
        try {
            Typed typed = type("", "context", "list");

            assertTrue(typed.ranItself());
            assertEquals(0, typed.exit(), typed.err());
        } finally {
            manager.signal("CONT");
        }
    }
}
