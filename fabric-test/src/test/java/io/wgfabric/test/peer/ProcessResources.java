package io.wgfabric.test.peer;

import io.wgfabric.protocol.internal.storage.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Lists what a process holds, on Linux. */
final class ProcessResources {
    private ProcessResources() {}

    /** Returns the targets of the file descriptors, except for those that the JDK opens once and keeps. */
    static List<String> descriptors(ProcessHandle process) throws IOException {
        List<String> targets = new ArrayList<>();
        try (var links = Files.newDirectoryStream(Path.of("/proc/" + process.pid() + "/fd"))) {
            for (Path link : links) {
                try {
                    targets.add(Files.readSymbolicLink(link).toString());
                } catch (NoSuchFileException e) {
                    // It has just been closed.
                }
            }
        }
        targets.removeIf(target -> target.matches(".*\\.jar|/dev/u?random|/(proc|sys)/.*"));
        return targets.stream().sorted().toList();
    }

    /** Returns the names of this JVM's threads, except for the JDK's shared pools. */
    static List<String> threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .filter(name ->
                        !name.matches("process reaper.*|ForkJoinPool.commonPool.*|CompletableFutureDelayScheduler"))
                .sorted()
                .toList();
    }

    static ProcessHandle helper(Path data) {
        return ProcessHandle.current()
                .descendants()
                .filter(child -> child.info().commandLine().orElse("").contains(data + "/netstack-"))
                .findFirst()
                .orElseThrow();
    }

    /** Finds the directory of an in-memory peer through its helper, because other processes may have such directories too. */
    static Path temporaryDirectory() {
        return ProcessHandle.current()
                .children()
                .flatMap(helper -> helper.info().arguments().stream())
                .map(arguments -> Path.of(arguments[0], "..").normalize())
                .filter(path -> String.valueOf(path.getFileName()).startsWith("wgf-"))
                .findAny()
                .orElseThrow();
    }

    /** Renames a directory first, so that its peer cannot create files while it is being deleted. */
    static void deleteAtOnce(Path directory) throws IOException {
        AtomicFiles.deleteRecursively(Files.move(directory, Path.of(directory + ".deleted")));
    }

    static List<Path> helperDirectories(Path data) throws IOException {
        try (Stream<Path> files = Files.list(data)) {
            return files.filter(file -> file.toString().contains("/netstack-")).toList();
        }
    }
}
