package io.wgfabric.scale.userspace;

import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs Java programs on test hosts as the user nobody, without capabilities and without {@code /dev/net/tun}. */
final class UnprivilegedJvm {
    /** That user cannot enter the test's directory, so the program gets private mounts of what it needs. */
    private static final String DROP_PRIVILEGES = """
        mkdir -p /run/classes /run/disk; mount --bind "$0" /run/classes; mount --bind "$1" /run/disk; shift
        chown nobody /run/disk; mount -t tmpfs tmpfs /dev/net
        exec setpriv --reuid nobody --regid nogroup --clear-groups --bounding-set -all --no-new-privs \\
          env -C /run/classes FABRIC_DATA=/run/disk/data "$@"
        """;

    private final Path classes;
    private final List<String> classPath = new ArrayList<>();

    /** Copies this JVM's class path, which may be in a private home directory, to a new directory. */
    UnprivilegedJvm(Path directory) {
        classes = TestFileUtils.createDirectories(directory);
        for (String entry : JavaCommandLineBuilder.classPath().split(":", -1)) {
            if (!entry.isEmpty() && Files.exists(Path.of(entry))) {
                String copy = classPath.size() + "-" + Path.of(entry).getFileName();
                ExternalCommandRunner.runChecked(
                        "cp",
                        "-rL",
                        "--no-preserve=mode",
                        entry,
                        classes.resolve(copy).toString());
                classPath.add(copy);
            }
        }
    }

    List<String> command(NamespaceTestHost host, Class<?> mainClass, Object... arguments) {
        return ExternalCommandRunner.args(
                List.of("unshare", "--mount", "sh", "-ec", DROP_PRIVILEGES, classes, host.disk()),
                Path.of(System.getProperty("java.home"), "bin", "java"),
                JavaCommandLineBuilder.FAST_STARTUP,
                List.of("-cp", String.join(":", classPath), mainClass.getName()),
                List.of(arguments));
    }
}
