package io.wgfabric.deploy;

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

/** Tests how the {@code fabric} launcher script starts the JVM, using a fake {@code java} that prints its arguments. */
@Timeout(60)
class LauncherScriptTest {
    @TempDir
    private Path home;

    @BeforeEach
    void install() throws IOException {
        Files.copy(Path.of("..", "fabric"), home.resolve("fabric"));
        Files.createDirectories(home.resolve("lib"));
        Files.createFile(home.resolve("lib").resolve("one.jar"));
        Files.createDirectories(home.resolve("bin"));
        Files.writeString(home.resolve("release"), "JAVA_VERSION=\"17.0.1\"\n");
        Path java = Files.writeString(
                home.resolve("bin").resolve("java"),
                "#!/bin/sh\nall=\"$*\"\necho \"${all##*.FabricMain }, token ${FABRIC_TOKEN-none}\"\n");
        Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwxr-xr-x"));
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
    void rejectsTokenOptionWithoutValue() throws Exception {
        assertEquals(
                "fabric: --token requires a value; create one with 'fabric token create'",
                launch("peer", "join", "--token"));
    }
}
