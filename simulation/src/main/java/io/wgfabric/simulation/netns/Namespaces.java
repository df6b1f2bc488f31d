package io.wgfabric.simulation.netns;

import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.machine.TestFiles;
import java.nio.file.Path;
import java.util.List;

/** The network namespaces of this machine. */
final class Namespaces {
    private static final Path FILES = Path.of("/etc/netns");

    private Namespaces() {}

    /** Returns the names of all namespaces, also of those that are not of a lab. */
    static List<String> all() {
        return Shell.runChecked("ip", "netns", "list")
                .out()
                .lines()
                .map(line -> line.strip().split(" ", 2)[0])
                .filter(name -> !name.isEmpty())
                .toList();
    }

    static List<ProcessHandle> processes(String namespace) {
        return Shell.run("ip", "netns", "pids", namespace)
                .out()
                .lines()
                .map(line -> ProcessHandle.of(Long.parseLong(line.strip())))
                .flatMap(handle -> handle.stream())
                .toList();
    }

    /**
     * Makes a namespace whose programs see a file of names of their own, as on a machine; {@code ip netns exec} mounts
     * it.
     */
    static void add(String namespace) {
        Shell.runChecked("ip", "netns", "add", namespace);
        TestFiles.write(FILES.resolve(namespace).resolve("hosts"), "127.0.0.1 localhost\n::1 localhost\n");
    }

    static void copySettings(String namespace, String name) {
        Shell.runChecked("cp", "-a", "/etc/" + name, FILES.resolve(namespace).toString());
    }

    /** Ends all processes of the namespaces, again and again, since one may just have started another. */
    static void kill(List<String> namespaces) {
        Await.until("the processes of " + namespaces + " end", () -> {
            List<ProcessHandle> left = namespaces.stream()
                    .flatMap(each -> processes(each).stream())
                    .toList();
            left.forEach(ProcessHandle::destroyForcibly);
            return left.isEmpty();
        });
    }

    /** Ends all processes of the namespaces and removes these. Repeatable. */
    static void remove(List<String> namespaces) {
        kill(namespaces);
        for (String namespace : namespaces) {
            Shell.run("ip", "netns", "del", namespace);
            TestFiles.deleteRecursively(FILES.resolve(namespace));
        }
        // The folder goes if nobody else has files there.
        var unused = FILES.toFile().delete();
    }
}
