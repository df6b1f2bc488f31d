package io.wgfabric.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.wire.BuildVersion;
import io.wgfabric.simulation.cluster.JvmCommands;
import io.wgfabric.simulation.machine.Shell;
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

/** The programs in the documents compile and run, and the BOM has all that is published. */
class GuideTest {
    private static final Path ROOT = Path.of("..");
    private static final Duration PROGRAM_TIMEOUT = Duration.ofMinutes(2);
    private static final Pattern ARTIFACT = Pattern.compile("<artifactId>([^<]*)</artifactId>");
    private static final Pattern CLASS = Pattern.compile("public class (\\w+)");
    private static final Pattern MODULE = Pattern.compile("<module>([^<]*)</module>");

    /** Not published: the BOM itself, what is installed, and what only tests or shows. */
    private static final Set<String> OWN_USE = Set.of("fabric-bom", "dist", "examples", "scale-tests");

    private static List<String> blocks(String document, String language) throws IOException {
        return found(Pattern.compile("(?s)```" + language + "\n(.*?)```"), Files.readString(ROOT.resolve(document)));
    }

    private static List<String> found(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1)).toList();
    }

    /** The guide's servers need fixed ports, so they are only compiled here; {@code .ci/release} runs them. */
    @Test
    void programsCompileAndPrintWhatTheGuideSays(@TempDir Path folder) throws IOException {
        List<String> arguments = new ArrayList<>(
                List.of("-d", folder.toString(), "-proc:none", "-cp", System.getProperty("java.class.path")));
        for (String program : blocks("docs/EMBEDDING.md", "java")) {
            arguments.add(Files.writeString(folder.resolve(found(CLASS, program).get(0) + ".java"), program)
                    .toString());
        }
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)));
        String path = folder + ":" + System.getProperty("java.class.path");
        List<String> printed = Stream.of("Tour", "Yesterday")
                .map(name -> run(path, "shop." + name))
                .toList();
        assertEquals(blocks("docs/EMBEDDING.md", "text"), printed);
    }

    /** Runs a program in a new JVM, and returns its standard output. */
    private static String run(String classPath, String mainClass) {
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        Shell.Result result = Shell.run(
                PROGRAM_TIMEOUT, Map.of(), Shell.args(java, JvmCommands.FAST_STARTUP, "-cp", classPath, mainClass));
        assertTrue(result.ok(), result.err());
        return result.out();
    }

    @Test
    void theCodeOfReadmeIsThatOfTheGuide() throws IOException {
        String guide = bare(String.join("", blocks("docs/EMBEDDING.md", "java")));
        List<String> blocks = blocks("README.md", "java");
        assertFalse(blocks.isEmpty());
        blocks.forEach(block -> assertTrue(guide.contains(bare(block)), block));
    }

    /** Takes the indentation away, which differs. */
    private static String bare(String code) {
        return code.lines().map(String::strip).collect(Collectors.joining("\n", "\n", "\n"));
    }

    @Test
    void dependenciesHaveTheVersionsOfTheBuild() throws IOException {
        List<String> versions =
                found(Pattern.compile("<version>(.*)</version>"), String.join("", blocks("docs/EMBEDDING.md", "xml")));
        assertEquals(Set.of(BuildVersion.text(), SpringBootVersion.getVersion()), Set.copyOf(versions));
    }

    @Test
    void bomHasAllPublishedModules() throws IOException {
        Set<String> published = new TreeSet<>(found(MODULE, Files.readString(ROOT.resolve("pom.xml"))));
        published.removeAll(OWN_USE);
        String bom = Files.readString(ROOT.resolve("fabric-bom/pom.xml"));
        Set<String> managed = new TreeSet<>(found(ARTIFACT, bom.substring(0, bom.indexOf("<build>"))));
        managed.remove("fabric-bom");
        assertEquals(published, managed);
    }
}
