package io.wgfabric.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compiles the examples as a named module, which can use only exported types, and runs them on the module path. */
@Tag("extended")
class ModulePathTest {
    private static final String HOST = "127.0.0.1";
    private static final Path APPLICATION = Path.of("src/test/resources/modular-application");
    private static final Path EXAMPLES = Path.of("src/main/java/io/wgfabric/examples");

    /** The entries of the test class path that an application of the manager, the peer and Javalin does not have. */
    private static final Pattern UNRELATED_ENTRY = Pattern.compile(
            "/(examples|simulation|fabric-cli|simulation/lab|fabric-spring-boot-starter)/target/"
                    + "|/org/(springframework|infinispan|apache|testcontainers|junit|postgresql|wildfly)/|/com/github/|/ch/qos/");

    @TempDir
    static Path classes;

    @TempDir
    Path directory;

    @BeforeAll
    static void compile() throws IOException {
        List<String> arguments = new ArrayList<>(List.of("-proc:none", "-p", libraries(), "-d", classes.toString()));
        try (Stream<Path> application = Files.list(APPLICATION);
                Stream<Path> examples = Files.list(EXAMPLES)) {
            Stream.concat(application, examples)
                    .filter(file -> !file.getFileName().toString().matches("(Spring|Infinispan).*"))
                    .forEach(file -> arguments.add(file.toString()));
        }
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)));
    }

    @Test
    void runsAManagerPeersAndAClient() throws IOException {
        String output = runApplication(documentedOptions());
        assertTrue(output.contains("db was called by web\n"), output);
        assertTrue(output.contains("web [10.120.0.3]\n"), output);
    }

    @Test
    void errorListsTheDocumentedOptions() throws IOException {
        String error = runApplication(List.of()).strip();
        assertTrue(error.endsWith("start java with " + String.join(" ", documentedOptions())), error);
    }

    @ParameterizedTest
    @MethodSource("io.wgfabric.examples.EmbeddingGuideTest#outputs")
    void exampleWithoutAManagerNeedsNoOptions(EmbeddingGuideTest.Excerpt output) {
        assertEquals(output.text(), run(List.of(), "io.wgfabric.examples." + output.example(), List.of()));
    }

    private static List<String> documentedOptions() throws IOException {
        return EmbeddingGuideTest.onlyBlock("docs/reference/java-compatibility.md", "sh")
                .lines()
                .filter(line -> line.startsWith("--add-opens"))
                .flatMap(line -> Stream.of(line.split(" ", -1)))
                .toList();
    }

    private static String libraries() {
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(entry ->
                        !entry.isEmpty() && !UNRELATED_ENTRY.matcher(entry).find())
                .collect(Collectors.joining(File.pathSeparator));
    }

    private String runApplication(List<String> options) throws IOException {
        return run(options, "shop.Application", ExternalCommandRunner.args(directory, LoopbackPorts.find(HOST, 2)));
    }

    private static String run(List<String> options, String mainClass, List<String> arguments) {
        List<String> command = ExternalCommandRunner.args(
                Path.of(System.getProperty("java.home"), "bin", "java"),
                JavaCommandLineBuilder.FAST_STARTUP,
                options,
                List.of("-p", classes + File.pathSeparator + libraries(), "-m", "shop/" + mainClass),
                arguments);
        var result = ExternalCommandRunner.run(Duration.ofMinutes(2), Map.of(), command);
        assertTrue(result.ok(), result.err());
        return result.out();
    }
}
