package io.wgfabric.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.protocol.internal.BuildVersion;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.infinispan.commons.util.Version;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the guide to sharing a channel quotes {@link InfinispanExample}, and shows its output. */
class InfinispanGuideTest {
    private static final String GUIDE = "docs/runbook/shared-jgroups-channel.md";
    private static final List<String> DOCUMENTED_PORTS = List.of("7441", "7442", "7443");

    @Test
    void guideQuotesTheExample() throws IOException {
        String source = EmbeddingGuideTest.stripIndentation(
                Files.readString(Path.of("src/main/java/io/wgfabric/examples/InfinispanExample.java")));
        List<String> blocks = EmbeddingGuideTest.codeBlocks(GUIDE, "java");
        assertFalse(blocks.isEmpty());
        blocks.forEach(block -> assertTrue(source.contains(EmbeddingGuideTest.stripIndentation(block)), block));
    }

    @Test
    void documentedVersionsMatchBuild() throws IOException {
        assertEquals(
                List.of(BuildVersion.text(), Version.getVersion()),
                EmbeddingGuideTest.findAll(
                        Pattern.compile("<version>(.*)</version>"), EmbeddingGuideTest.onlyBlock(GUIDE, "xml")));
    }

    /** Runs the guide's command with this test's class path, and on ephemeral ports. */
    @Test
    @Tag("extended")
    void threeNodesPrintTheDocumentedOutput(@TempDir Path directory) throws Exception {
        List<String> ports = LoopbackPorts.find("127.0.0.1", 4);
        String options = String.join(" ", JavaCommandLineBuilder.FAST_STARTUP)
                + " -Djgroups.bind.port=0 -Djgroups.fd.port-offset=1 -Djgroups.mcast_port=" + ports.get(3);
        String script = withPorts(EmbeddingGuideTest.onlyBlock(GUIDE, "sh"), ports)
                .replace("-cp 'target/classes:target/dependency/*'", options);
        Path output = directory.resolve("output");
        var builder = new ProcessBuilder("bash", "-c", script + "wait")
                .directory(directory.toFile())
                .redirectOutput(output.toFile());
        builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
        builder.environment()
                .merge(
                        "PATH",
                        Path.of(System.getProperty("java.home"), "bin").toString(),
                        (path, java) -> java + File.pathSeparator + path);

        Process shell = builder.start();
        try {
            Await.poll(Duration.ofMinutes(5), () -> results(output).size() == 3 || !shell.isAlive());
        } finally {
            shell.descendants().forEach(ProcessHandle::destroyForcibly);
            shell.waitFor();
        }

        List<String> results = results(output);
        assertEquals(3, results.size(), Files.readString(output));
        String cluster = results.get(0).replaceFirst(".* ", "");
        String documented =
                withPorts(EmbeddingGuideTest.onlyBlock(GUIDE, "text").replaceAll("c-\\w+", "CLUSTER"), ports);
        assertEquals(documented.replace("CLUSTER", cluster).lines().sorted().toList(), results);
    }

    private static String withPorts(String text, List<String> ports) {
        return Pattern.compile(String.join("|", DOCUMENTED_PORTS))
                .matcher(text)
                .replaceAll(port -> ports.get(DOCUMENTED_PORTS.indexOf(port.group())));
    }

    /** Returns the program's own lines. The test's class path has Logback, which also writes to standard output. */
    private static List<String> results(Path output) {
        try {
            return Files.readAllLines(output).stream()
                    .filter(line -> line.startsWith("shop-"))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
