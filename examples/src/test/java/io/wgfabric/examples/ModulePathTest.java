package io.wgfabric.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.simulation.internal.cluster.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts a manager with JGroups on the module path. {@code .ci/release} puts all other jars there too. */
@Tag("integration")
class ModulePathTest {
    private static final String HOST = "127.0.0.1";

    @TempDir
    Path directory;

    static final class Application {
        private Application() {}

        public static void main(String[] arguments) {
            List<String> members = List.of(HOST + ":" + arguments[1]);
            try (var manager = EmbeddedManager.builder(Path.of(arguments[0]), members, "s".repeat(32))
                    .replicationPort(Integer.parseInt(arguments[2]))
                    .start()) {
                manager.ready().join();
                System.out.println("ready");
            } catch (IllegalStateException e) {
                System.out.println(e.getMessage());
            }
        }
    }

    @Test
    void documentedOptionsAreSufficient() throws IOException {
        assertEquals("ready", run(documentedOptions()));
    }

    @Test
    void errorListsTheDocumentedOptions() throws IOException {
        String error = run(List.of());

        assertTrue(error.endsWith("start java with " + String.join(" ", documentedOptions())), error);
    }

    private static List<String> documentedOptions() throws IOException {
        return EmbeddingGuideTest.onlyBlock("docs/reference/java-api.md", "sh")
                .lines()
                .filter(line -> line.startsWith("--add-opens"))
                .flatMap(line -> Stream.of(line.split(" ", -1)))
                .toList();
    }

    private String run(List<String> options) throws IOException {
        String classPath = System.getProperty("java.class.path");
        String modulePath = Stream.of(classPath.split(File.pathSeparator, -1))
                .filter(jar -> Path.of(jar).getFileName().toString().matches("(jgroups|mashona)-.*"))
                .collect(Collectors.joining(File.pathSeparator));
        List<String> command = ExternalCommandRunner.args(
                Path.of(System.getProperty("java.home"), "bin", "java"),
                JavaCommandLineBuilder.FAST_STARTUP,
                List.of("-p", modulePath, "--add-modules", "org.jgroups.raft", "-cp", classPath),
                options,
                Application.class.getName(),
                directory.resolve("data"),
                LoopbackPorts.find(HOST, 2));
        var result = ExternalCommandRunner.run(Duration.ofMinutes(2), Map.of(), command);
        assertTrue(result.ok(), result.err());
        return result.out().lines().reduce("", (previous, last) -> last);
    }
}
