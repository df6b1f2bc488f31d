package io.wgfabric.scale.chaos;

import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.LocalTestHost;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Skews the wall clock of individual test machines using libfaketime. */
public final class ClockSkewInjector {
    private static final Pattern SHM_FILE_PATTERN = Pattern.compile("(?:sem\\.)?faketime_(?:sem|shm)_(\\d+)");

    private ClockSkewInjector() {}

    /** Returns the path of libfaketime, or empty if it is not installed. */
    public static Optional<Path> library() {
        try (Stream<Path> directories = Files.list(Path.of("/usr/lib"))) {
            return directories
                    .map(directory -> directory.resolve("faketime/libfaketimeMT.so.1"))
                    .filter(Files::exists)
                    .findFirst();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Makes the machine's process under test load libfaketime, if available, the next time it starts. */
    public static void install(LocalTestHost machine) {
        setOffset(machine, 0);
        // Stale shared memory of a killed process would prevent a new process with the same PID from starting.
        String script = "rm -f /dev/shm/faketime_shm_$$ /dev/shm/sem.faketime_sem_$$; exec env \"$@\"";
        // Leave the monotonic clock, and the timed waits that use it, unchanged.
        List<String> variables = List.of(
                "FAKETIME_CACHE_DURATION=1", "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0");
        String offsetFile = "FAKETIME_TIMESTAMP_FILE=" + machine.disk() + ".clock";
        library()
                .ifPresent(library -> machine.setWrapper(ExternalCommandRunner.args(
                        "sh", "-c", script, "clock", "LD_PRELOAD=" + library, offsetFile, variables)));
    }

    /** Sets the offset of a machine's wall clock. The offset may be negative and applies within a second. */
    public static void setOffset(LocalTestHost machine, long offsetSeconds) {
        machine.logEvent("Clock offset set to " + offsetSeconds + " s");
        machine.sh("printf %+ds $2 >$1.next; mv $1.next $1.clock", machine.disk(), offsetSeconds);
    }

    /** Removes the libfaketime shared memory left behind by killed processes. */
    public static void removeStaleSharedMemory() {
        for (File file : Objects.requireNonNull(new File("/dev/shm").listFiles())) {
            Matcher matcher = SHM_FILE_PATTERN.matcher(file.getName());
            if (matcher.matches()
                    && ProcessHandle.of(Long.parseLong(matcher.group(1))).isEmpty()) {
                TestFileUtils.deleteRecursively(file.toPath());
            }
        }
    }
}
