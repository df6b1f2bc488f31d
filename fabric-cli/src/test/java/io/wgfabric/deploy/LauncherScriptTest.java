package io.wgfabric.deploy;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the {@code fabric} launcher scripts with a fake {@code java} that prints its arguments. */
@Timeout(60)
class LauncherScriptTest {
    @TempDir
    private Path home;

    @BeforeEach
    void install() throws IOException {
        installLauncher(home);
        Files.createDirectories(home.resolve("bin"));
        Files.writeString(home.resolve("release"), "JAVA_VERSION=\"17.0.1\"\n");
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

    private String launch(String... arguments) throws IOException, InterruptedException {
        List<String> command =
                new ArrayList<>(List.of("/bin/sh", home.resolve("fabric").toString()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().put("JAVA_HOME", home.toString());
        builder.environment().put("FABRIC_BUILD", "never");
        builder.environment().remove("FABRIC_TOKEN");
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
    void rejectsTokenOptionWithoutValue() throws Exception {
        assertEquals(
                "fabric: --token requires a value; create one with 'fabric token create'",
                launch("peer", "join", "--token"));
    }
}
