package io.wgfabric.deploy;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the {@code fabric} launcher scripts with a fake {@code java} and executable that print their arguments. */
@Timeout(60)
class LauncherScriptTest {
    @TempDir
    private Path home;

    private final Map<String, String> environment = new HashMap<>(Map.of("FABRIC_BUILD", "never"));

    @BeforeEach
    void install() throws IOException {
        installLauncher(home);
        Files.createDirectories(home.resolve("bin"));
        Files.writeString(home.resolve("release"), "JAVA_VERSION=\"25.0.1\"\n");
        Path java = Files.writeString(home.resolve("bin").resolve("java"), """
                #!/bin/sh
                printf '%s\\n' "$@" >"$0.arguments"
                all="$*"
                echo "${all##*.FabricMain }, token ${FABRIC_TOKEN-none}"
                """);
        Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private static void installLauncher(Path directory) throws IOException {
        Files.createFile(Files.createDirectories(directory.resolve("lib")).resolve("one.jar"));
        Files.copy(Path.of("..", "dist", "src", "bin", "fabric"), directory.resolve("fabric"));
    }

    private static Path installExecutable(Path directory, String name) throws IOException {
        Path file = Files.createDirectories(directory).resolve("fabric-native");
        Files.writeString(file, "#!/bin/sh\necho \"" + name + ": $*\"\n");
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private static void setAge(Path file, int hours) throws IOException {
        Files.setLastModifiedTime(file, FileTime.from(Instant.now().minus(Duration.ofHours(hours))));
    }

    private String launch(String... arguments) throws IOException, InterruptedException {
        return launch(home.resolve("fabric"), arguments);
    }

    private String launch(Path script, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("/bin/sh", script.toString()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().put("JAVA_HOME", home.toString());
        builder.environment().keySet().removeIf(name -> name.startsWith("FABRIC_"));
        builder.environment().putAll(environment);
        Path output = home.resolve("said");
        Process process = builder.redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        boolean finished = process.waitFor(20, TimeUnit.SECONDS);
        process.destroyForcibly();
        assertTrue(finished);
        return Files.readString(output).strip();
    }

    @Test
    void passesJoinTokenInEnvironmentInsteadOfArguments() throws Exception {
        assertEquals("peer join --name web 1, token abc", launch("peer", "join", "--token", "abc", "--name", "web 1"));
        assertEquals("server join --name m2, token abc", launch("server", "join", "--name", "m2", "--token=abc"));
        assertEquals("--verbose peer join, token abc", launch("--verbose", "peer", "join", "--token", "abc"));
        assertEquals("peer join, token none", launch("peer", "join"));
        assertEquals("token create --role peer, token none", launch("token", "create", "--role", "peer"));
    }

    @Test
    void wrapperRunsLastBuildAndNamesItselfAsLauncher() throws Exception {
        Path wrapper = Files.copy(Path.of("..", "fabric"), home.resolve("fabric"), REPLACE_EXISTING);
        assertEquals("fabric: no build found, and FABRIC_BUILD=never disables building", launch("status"));

        installLauncher(home.resolve("target/fabric/build-1-1"));
        Files.writeString(home.resolve("target/fabric/current"), "build-1-1\n");
        assertEquals("peer join, token abc", launch("peer", "join", "--token", "abc"));
        assertTrue(Files.readAllLines(home.resolve("bin/java.arguments"))
                .contains("-Dfabric.launcher=" + wrapper.toRealPath()));
    }

    @Test
    void executableRunsEveryCommandThatContainsNoManager() throws Exception {
        installExecutable(home, "native");

        assertEquals("native: peer join --token abc", launch("peer", "join", "--token", "abc"));
        assertEquals("native: node show server", launch("node", "show", "server"));
        assertEquals("native:", launch());
        for (String command : List.of("server", "restore", "lab")) {
            assertEquals(command + " --help, token none", launch(command, "--help"));
            assertEquals("--verbose " + command + ", token none", launch("--verbose", command));
        }
    }

    @Test
    void findsExecutableThroughLinkAndWithoutJava() throws Exception {
        installExecutable(home, "native");
        Files.writeString(home.resolve("release"), "JAVA_VERSION=\"11\"\n");

        assertEquals(
                "native: status",
                launch(Files.createSymbolicLink(home.resolve("bin/fabric"), Path.of("../fabric")), "status"));
    }

    @Test
    void runtimeVariableIgnoresOrRequiresExecutable() throws Exception {
        environment.put("FABRIC_RUNTIME", "native");
        assertEquals(
                "fabric: FABRIC_RUNTIME is 'native', but " + home + "/fabric-native does not exist", launch("status"));
        assertEquals("server run, token none", launch("server", "run"));

        installExecutable(home, "native");
        assertEquals("native: status", launch("status"));

        environment.put("FABRIC_RUNTIME", "jvm");
        assertEquals("status, token none", launch("status"));

        environment.put("FABRIC_RUNTIME", "java");
        assertEquals("fabric: FABRIC_RUNTIME must be 'jvm' or 'native', not 'java'", launch("status"));
    }

    @Test
    void wrapperUsesExecutableOnlyIfNoSourceIsNewer() throws Exception {
        environment.remove("FABRIC_BUILD");
        Files.copy(Path.of("..", "fabric"), home.resolve("fabric"), REPLACE_EXISTING);
        setAge(Files.createFile(home.resolve("pom.xml")), 2);
        installLauncher(home.resolve("target/fabric/build-1-1"));
        Files.createFile(home.resolve("target/fabric/build-1-1/stamp"));
        Files.createDirectory(home.resolve("target/fabric/build-1-1/java-25.0.1"));
        Files.writeString(home.resolve("target/fabric/current"), "build-1-1\n");
        Path target = home.toRealPath().resolve("fabric-cli/native/target");
        assertEquals("status, token none", launch("status"));

        Path executable = installExecutable(target, "stale");
        setAge(executable, 3);
        assertEquals("status, token none", launch("status"));
        assertTrue(launch("--print-native").contains("is missing or older than the sources"));

        setAge(installExecutable(target, "current"), 1);
        assertEquals("current: status", launch("status"));
        assertEquals(executable.toString(), launch("--print-native"));

        setAge(home.resolve("target/fabric/build-1-1/fabric-native"), 1);
        installExecutable(target, "rebuilt");
        assertEquals("rebuilt: status", launch("status"));
    }

    @Test
    void rejectsTokenOptionWithoutValue() throws Exception {
        assertEquals(
                "fabric: --token requires a value; create one with 'fabric token create'",
                launch("peer", "join", "--token"));
    }
}
