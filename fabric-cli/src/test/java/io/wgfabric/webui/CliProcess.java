package io.wgfabric.webui;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.cli.FabricCommandLine;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A {@code fabric} command in a process of its own, whose output goes to a file. */
record CliProcess(Process process, Path log) implements Closeable {
    static CliProcess start(Path directory, String... arguments) throws IOException {
        Path log = Files.createTempFile(directory, "fabric", ".log");
        Files.writeString(log, "$ fabric " + String.join(" ", arguments) + "\n");
        return new CliProcess(
                FabricCommandLine.of(arguments)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                        .start(),
                log);
    }

    /** Returns the command line and the output so far. */
    String output() throws IOException {
        return Files.readString(log);
    }

    /** Waits for output that matches a regular expression, and returns the text of its last group. */
    String awaitOutput(String regex) throws IOException {
        Pattern pattern = Pattern.compile(regex);
        await(regex).until(() -> !process.isAlive() || pattern.matcher(output()).find());
        Matcher matcher = pattern.matcher(output());
        assertTrue(matcher.find(), output());
        return matcher.group(matcher.groupCount());
    }

    void awaitSuccess() throws IOException {
        await().until(() -> !process.isAlive());
        assertEquals(0, process.exitValue(), output());
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
