package io.wgfabric.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;

/** The exit code and output of a CLI command executed in this process. */
public record CapturedCliResult(int exitCode, String out, String err) {

    public static CapturedCliResult execute(String... arguments) {
        return execute(RootCommand.commandLine(arguments), arguments);
    }

    static CapturedCliResult execute(CommandLine commandLine, String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        commandLine.setOut(new PrintWriter(out, true)).setErr(new PrintWriter(err, true));
        int exitCode = commandLine.execute(arguments);
        return new CapturedCliResult(exitCode, out.toString(), err.toString());
    }

    /** Runs a CLI command with {@code --data} set to the given directory. */
    public static CapturedCliResult executeIn(Path dataDirectory, String... arguments) {
        return execute(concat(arguments, "--data", dataDirectory.toString()));
    }

    /** Runs a CLI command with a file as standard input, which the whole process shares. */
    public static synchronized CapturedCliResult executeWithInput(Path input, String... arguments) throws IOException {
        InputStream original = System.in;
        try (InputStream in = Files.newInputStream(input)) {
            System.setIn(in);
            return execute(arguments);
        } finally {
            System.setIn(original);
        }
    }

    public static String[] concat(String[] first, String... more) {
        return Stream.concat(Stream.of(first), Stream.of(more)).toArray(String[]::new);
    }

    public static void assertExitCode(int expected, CapturedCliResult result) {
        assertEquals(expected, result.exitCode, result::toString);
    }

    public JsonNode json() {
        return Json.mapper().readTree(out);
    }

    /** Asserts that the command printed a single-line error, and returns it. */
    public String errorLine() {
        assertEquals(1, err.lines().count(), err);
        assertTrue(err.startsWith("fabric: "), err);
        assertFalse(err.contains("Exception"), err);
        return err.strip();
    }
}
