package io.wgfabric.scale.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.scale.docs.MarkdownCommandParser.Entry;
import io.wgfabric.scale.docs.ShellTranscriptRunner.StepResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Renders docs/terminal/node-list.svg from a real cluster. The image is written to {@code
 * target/screenshots}, or to the directory in {@code -Dterminal.screenshots}.
 */
@Tag("ui")
final class TerminalScreenshotsTest {
    private static final Path OUTPUT_DIRECTORY =
            Path.of(System.getProperty("terminal.screenshots", "target/screenshots"));
    private static final String TERMINAL_ENVIRONMENT = "FABRIC_JAVA_OPTS=-Dfabric.terminal=true TERM=xterm ";

    private static final List<String> SETUP_COMMANDS = List.of(
            "m1$ fabric server init",
            "m2$ fabric server join --token TOKEN",
            "m3$ fabric server join --token TOKEN",
            "web-1$ fabric peer join --token TOKEN",
            "web-2$ fabric peer join --token TOKEN",
            "db-1$ fabric peer join --token TOKEN",
            "m1$ fabric node quarantine web-2 --reason 'odd traffic'",
            "m1$ fabric token create --role peer --needs-approval",
            "laptop$ fabric peer join --token TOKEN",
            "m3$ ^C");

    @Test
    void rendersNodeList() throws IOException {
        try (ShellTranscriptRunner runner =
                new ShellTranscriptRunner(List.of("m1", "m2", "m3", "web-1", "web-2", "db-1", "laptop"))) {
            for (String line : SETUP_COMMANDS) {
                assertEquals(0, runner.run(Entry.of(line)).status(), line);
            }
            // Wait until the managers report m3 as offline before taking the screenshot.
            Entry showOffline = Entry.of("m1$ fabric node show m3 -o yaml", "status: offline", "...");
            assertEquals(0, runner.run(showOffline).status());
            String command = "fabric node list";
            StepResult result = runner.run(Entry.of("m1$ " + TERMINAL_ENVIRONMENT + command));
            assertEquals(0, result.status());
            Files.writeString(
                    Files.createDirectories(OUTPUT_DIRECTORY).resolve("node-list.svg"),
                    TerminalSvgRenderer.render(command, String.join("\n", result.lines())));
        }
    }
}
