package io.wgfabric.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.wire.BuildVersion;
import io.wgfabric.simulation.cluster.JavaCommandLineBuilder;
import io.wgfabric.simulation.machine.ExternalCommandRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringBootVersion;

/**
 * Checks that the code in the documentation compiles and runs. Also checks that the BOM lists all published modules.
 */
class EmbeddingGuideTest {
    private static final Path ROOT = Path.of("..");
    private static final Duration PROGRAM_TIMEOUT = Duration.ofMinutes(2);
    private static final Pattern ARTIFACT = Pattern.compile("<artifactId>([^<]*)</artifactId>");
    private static final Pattern CLASS = Pattern.compile("public class (\\w+)");
    private static final Pattern MODULE = Pattern.compile("<module>([^<]*)</module>");

    /**
     * The Maven modules that are not listed in the BOM. These are the BOM itself, the distribution, the examples and
     * the tests.
     */
    private static final Set<String> UNPUBLISHED_MODULES = Set.of("fabric-bom", "dist", "examples", "scale-tests");

    /** The examples that the guide quotes, in its order. */
    private static final List<Class<?>> API_EXAMPLES =
            List.of(TokenExample.class, IpamExample.class, ConfigExample.class);

    private static List<String> codeBlocks(String document, String language) throws IOException {
        return findAll(Pattern.compile("(?s)```" + language + "\n(.*?)```"), Files.readString(ROOT.resolve(document)));
    }

    private static List<String> findAll(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1)).toList();
    }

    /**
     * Checks the code examples in the embedding guide. The server examples need fixed ports, so they are only compiled
     * here; {@code .ci/release} runs them.
     */
    @Test
    void examplesCompileAndPrintDocumentedOutput(@TempDir Path directory) throws IOException {
        List<String> arguments = new ArrayList<>(
                List.of("-d", directory.toString(), "-proc:none", "-cp", System.getProperty("java.class.path")));
        for (String program : codeBlocks("docs/EMBEDDING.md", "java")) {
            Path source = directory.resolve(findAll(CLASS, program).get(0) + ".java");
            arguments.add(Files.writeString(source, program).toString());
        }
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)));
        String classPath = directory + ":" + System.getProperty("java.class.path");
        List<String> outputs = Stream.concat(
                        API_EXAMPLES.stream().map(Class::getName), Stream.of("shop.Tour", "shop.Yesterday"))
                .map(name -> run(classPath, name))
                .toList();
        assertEquals(codeBlocks("docs/EMBEDDING.md", "text"), outputs);
    }

    /** Runs a program in a new JVM and returns its standard output. */
    private static String run(String classPath, String mainClass) {
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        var command =
                ExternalCommandRunner.args(java, JavaCommandLineBuilder.FAST_STARTUP, "-cp", classPath, mainClass);
        ExternalCommandRunner.Result result = ExternalCommandRunner.run(PROGRAM_TIMEOUT, Map.of(), command);
        assertTrue(result.ok(), result.err());
        return result.out();
    }

    @Test
    void guideQuotesApiExamples() throws IOException {
        String guide = String.join("", codeBlocks("docs/EMBEDDING.md", "java"));
        for (Class<?> example : API_EXAMPLES) {
            String source =
                    Files.readString(Path.of("src/main/java", example.getName().replace('.', '/') + ".java"));
            String main = source.substring(source.indexOf("    public static void main"));
            assertTrue(guide.contains(main), main);
        }
    }

    @Test
    void readmeSnippetsMatchGuide() throws IOException {
        String guide = stripIndentation(String.join("", codeBlocks("docs/EMBEDDING.md", "java")));
        List<String> blocks = codeBlocks("README.md", "java");
        assertFalse(blocks.isEmpty());
        blocks.forEach(block -> assertTrue(guide.contains(stripIndentation(block)), block));
    }

    private static String stripIndentation(String code) {
        return code.lines().map(String::strip).collect(Collectors.joining("\n", "\n", "\n"));
    }

    @Test
    void documentedVersionsMatchBuild() throws IOException {
        List<String> versions = findAll(
                Pattern.compile("<version>(.*)</version>"), String.join("", codeBlocks("docs/EMBEDDING.md", "xml")));
        assertEquals(Set.of(BuildVersion.text(), SpringBootVersion.getVersion()), Set.copyOf(versions));
    }

    @Test
    void bomListsAllPublishedModules() throws IOException {
        Set<String> published = new TreeSet<>(findAll(MODULE, Files.readString(ROOT.resolve("pom.xml"))));
        published.removeAll(UNPUBLISHED_MODULES);
        String bom = Files.readString(ROOT.resolve("fabric-bom/pom.xml"));
        Set<String> managed = new TreeSet<>(findAll(ARTIFACT, bom.substring(0, bom.indexOf("<build>"))));
        managed.remove("fabric-bom");
        assertEquals(published, managed);
    }
}
