package io.wgfabric.simulation.internal.netns;

import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Creates, lists and removes Linux network namespaces on this host. */
final class NetworkNamespaceManager {
    private static final Path CONFIG_DIRECTORY = Path.of("/etc/netns");

    private NetworkNamespaceManager() {}

    /** Returns the names of all network namespaces, including those that no test network owns. */
    static List<String> list() {
        return ExternalCommandRunner.runChecked("ip", "netns", "list")
                .out()
                .lines()
                .map(line -> line.strip().split(" ", 2)[0])
                .filter(name -> !name.isEmpty())
                .toList();
    }

    static List<ProcessHandle> processes(String namespace) {
        return ExternalCommandRunner.run("ip", "netns", "pids", namespace)
                .out()
                .lines()
                .map(line -> ProcessHandle.of(Long.parseLong(line.strip())))
                .flatMap(handle -> handle.stream())
                .toList();
    }

    /** Creates a network namespace with private resolver files, which {@code ip netns exec} bind-mounts. */
    static void add(String namespace) {
        ExternalCommandRunner.runChecked("ip", "netns", "add", namespace);
        TestFileUtils.write(
                CONFIG_DIRECTORY.resolve(namespace).resolve("hosts"), "127.0.0.1 localhost\n::1 localhost\n");
        // The DNS servers of this machine are unreachable from the namespace.
        if (Files.exists(Path.of("/etc/resolv.conf"))) {
            TestFileUtils.write(CONFIG_DIRECTORY.resolve(namespace).resolve("resolv.conf"), "");
        }
    }

    static void copyEtcEntry(String namespace, String name) {
        ExternalCommandRunner.runChecked(
                "cp", "-a", "/etc/" + name, CONFIG_DIRECTORY.resolve(namespace).toString());
    }

    /** Kills all processes in the namespaces. Repeats until none remain, because a process may have just forked. */
    static void killProcesses(List<String> namespaces) {
        Await.until("all processes in " + namespaces + " to exit", () -> {
            List<ProcessHandle> remaining = namespaces.stream()
                    .flatMap(namespace -> processes(namespace).stream())
                    .toList();
            remaining.forEach(ProcessHandle::destroyForcibly);
            return remaining.isEmpty();
        });
    }

    /** Kills all processes in the namespaces and deletes the namespaces. Idempotent. */
    static void remove(List<String> namespaces) {
        killProcesses(namespaces);
        for (String namespace : namespaces) {
            ExternalCommandRunner.run("ip", "netns", "del", namespace);
            TestFileUtils.deleteRecursively(CONFIG_DIRECTORY.resolve(namespace));
        }
        // Succeeds only if the directory is empty.
        var unused = CONFIG_DIRECTORY.toFile().delete();
    }
}
