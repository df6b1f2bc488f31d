package io.wgfabric.scale.userspace;

import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.spi.ToolProvider;

/** The launcher and this build's classes and executable, run by the user {@code nobody} on a host without a TUN device. */
final class UnprivilegedInstallation implements AutoCloseable {
    private static final String AS_NOBODY = """
        mount -t tmpfs none /dev/net && cd "$0" &&
        exec setpriv --reuid nobody --regid nogroup --clear-groups --no-new-privs env -u FABRIC_DATA HOME="$0" "$@"
        """;

    private final Path directory = Files.createTempDirectory(Path.of("/tmp"), "fabric-user-");

    UnprivilegedInstallation() throws IOException {
        Path lib = Files.createDirectory(directory.resolve("lib"));
        String[] classPath = System.getProperty("java.class.path").split(":", -1);
        for (int i = 0; i < classPath.length; i++) {
            Path entry = Path.of(classPath[i]);
            if (Files.isRegularFile(entry)) {
                Files.copy(entry, lib.resolve(entry.getFileName()));
            } else if (entry.endsWith("classes") && Files.exists(entry)) {
                ToolProvider.findFirst("jar")
                        .orElseThrow()
                        .run(System.out, System.err, "c0f", lib + "/fabric-" + i + ".jar", "-C", entry.toString(), ".");
            }
        }
        Files.copy(Path.of("../dist/src/bin/fabric"), directory.resolve("fabric"));
        ExternalCommandRunner.Result executable = ExternalCommandRunner.run("../fabric", "--print-native");
        if (executable.ok()) {
            Files.copy(Path.of(executable.out().strip()), directory.resolve("fabric-native"));
        }
        ExternalCommandRunner.runChecked("chmod", "-R", "a+rX", directory.toString());
        ExternalCommandRunner.runChecked("install", "-d", "-o", "nobody", home().toString());
    }

    Path home() {
        return directory.resolve("home");
    }

    /** Returns the command that runs {@code fabric}. */
    List<String> command() {
        return ExternalCommandRunner.args(
                "unshare",
                "--mount",
                "sh",
                "-c",
                AS_NOBODY,
                home(),
                "JAVA_HOME=" + System.getProperty("java.home"),
                "sh",
                directory.resolve("fabric"));
    }

    @Override
    public void close() {
        TestFileUtils.deleteRecursively(directory);
    }
}
