package io.wgfabric.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the JVM options of the package's and the image's launcher, with a {@code java} that prints its arguments. */
class LauncherJvmOptionsTest {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path home;

    @BeforeEach
    void install() throws IOException {
        Path java = Files.createDirectories(home.resolve("java/bin")).resolve("java");
        assertTrue(Files.writeString(java, "#!/bin/sh\necho \"$@\"\n").toFile().setExecutable(true));
        Files.writeString(home.resolve("java/release"), "JAVA_VERSION=\"25\"\n");
        Files.createFile(Files.createDirectory(home.resolve("java-25")).resolve("classes.jsa"));
        Files.copy(Path.of("../dist/src/bin/fabric"), home.resolve("package"));
        String image = Files.readString(Path.of("../deploy/images/fabric"));
        Files.writeString(home.resolve("image"), image.replace("/opt/fabric", home.toString()));
    }

    @ParameterizedTest
    @CsvSource({
        "FABRIC_JAVA_OPTS, '', true",
        "FABRIC_JAVA_OPTS, -Da=1 -Db=2, true",
        "FABRIC_JAVA_OPTS, -Da=1 -Xss1m, false",
        "FABRIC_JAVA_OPTS, @options, false",
        "JAVA_TOOL_OPTIONS, -Xss1m, false",
        "JDK_JAVA_OPTIONS, -Xss1m, false",
        "_JAVA_OPTIONS, -Xss1m, false"
    })
    void archiveIsUsedOnlyWithSystemProperties(String variable, String options, boolean used) throws Exception {
        assertEquals(used, launch("package", variable, options).contains("classes.jsa"));
        assertEquals(used, !launch("image", variable, options).contains("-Xshare:off"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"package", "image"})
    void anotherCollectorReplacesTheDefault(String launcher) throws Exception {
        assertTrue(launch(launcher, "FABRIC_JAVA_OPTS", "-XX:+UseParallelGC").contains("-XX:-UseSerialGC"));
    }

    @ParameterizedTest
    @CsvSource({"package, '', true", "image, '', true", "package, -XX:+UseG1GC, false", "image, -XX:+UseG1GC, false"})
    void collectsOnGrowthOnlyWithTheSerialCollector(String launcher, String options, boolean enabled) throws Exception {
        String arguments = launch(launcher, "FABRIC_JAVA_OPTS", options);
        // The last value of a property applies.
        String property = "-Dfabric.heap.collectOnGrowth=";
        assertEquals(enabled, arguments.lastIndexOf(property + true) > arguments.lastIndexOf(property + false));
    }

    private String launch(String launcher, String variable, String options) throws Exception {
        ProcessBuilder builder = new ProcessBuilder("sh", home.resolve(launcher).toString(), "server", "run");
        builder.environment().keySet().retainAll(Set.of("PATH"));
        builder.environment().putAll(Map.of("JAVA_HOME", home.resolve("java").toString(), variable, options));
        Process process = builder.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
        return output;
    }
}
