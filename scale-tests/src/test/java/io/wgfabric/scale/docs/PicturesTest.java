package io.wgfabric.scale.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.scale.docs.Transcript.Entry;
import io.wgfabric.scale.docs.Walk.Done;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Renders the terminal screenshots of docs/TERMINAL.md from real commands. They are written to {@code
 * target/screenshots}, or to the directory in {@code -Dterminal.screenshots}.
 */
@Tag("screenshots")
final class PicturesTest {
    private static final Path FOLDER = Path.of(System.getProperty("terminal.screenshots", "target/screenshots"));
    private static final String ON_A_TERMINAL = "FABRIC_JAVA_OPTS=-Dfabric.terminal=true TERM=xterm ";

    private static final List<String> STAGE = List.of(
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
    void picturesAreMade() throws IOException {
        try (Walk walk = new Walk(List.of("m1", "m2", "m3", "web-1", "web-2", "db-1", "laptop"))) {
            for (String line : STAGE) {
                assertEquals(0, walk.type(Entry.of(line)).status(), line);
            }
            // The pictures wait until the managers notice that one of them is gone.
            assertEquals(
                    0,
                    walk.type(Entry.of("m1$ fabric node show m3", "status: offline", "..."))
                            .status());
            for (String command : List.of(
                    "fabric status",
                    "fabric node list",
                    "fabric token create --role peer",
                    "fabric doctor",
                    "fabric audit --limit 12")) {
                Done done = walk.type(Entry.of("m1$ " + ON_A_TERMINAL + command));
                keep(command, String.join("\n", done.lines()));
            }
        }
    }

    private static void keep(String command, String printed) throws IOException {
        String name = command.split(" --", 2)[0].replace("fabric ", "").replace(' ', '-');
        Files.writeString(Files.createDirectories(FOLDER).resolve(name + ".svg"), Picture.of(command, printed));
    }
}
