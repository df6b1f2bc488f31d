package io.wgfabric.simulation.machine;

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

/** Gives machines clocks of their own, by Debian's package libfaketime. */
public final class Clocks {
    private static final Pattern SHARED_CLOCK = Pattern.compile("(?:sem\\.)?faketime_(?:sem|shm)_(\\d+)");

    private Clocks() {}

    /** Returns the library that lets a process see another time. */
    public static Optional<Path> library() {
        try (Stream<Path> folders = Files.list(Path.of("/usr/lib"))) {
            return folders.map(folder -> folder.resolve("faketime/libfaketimeMT.so.1"))
                    .filter(Files::exists)
                    .findFirst();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Lets the program of a machine go by that machine's clock from its next start on, where the library is there. */
    public static void give(LocalMachine machine) {
        set(machine, 0);
        // The shared memory of a killed process keeps the next one with its number from starting.
        String script = "rm -f /dev/shm/faketime_shm_$$ /dev/shm/sem.faketime_sem_$$; exec env \"$@\"";
        // The monotonic clock stays true, and waits, which go by it, are not converted.
        List<String> settings = List.of(
                "FAKETIME_CACHE_DURATION=1", "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0");
        library()
                .ifPresent(library -> machine.wrap(Shell.words(
                        "sh",
                        "-c",
                        script,
                        "clock",
                        "LD_PRELOAD=" + library,
                        "FAKETIME_TIMESTAMP_FILE=" + machine.disk() + ".clock",
                        settings)));
    }

    /** Puts a machine's clock ahead, or back where it is negative; its program sees that within a second. */
    public static void set(LocalMachine machine, long offsetSeconds) {
        machine.note("clock " + offsetSeconds + " s");
        machine.sh("printf %+ds $2 >$1.next; mv $1.next $1.clock", machine.disk(), offsetSeconds);
    }

    /** Removes what the library shared in processes that were killed. */
    public static void sweep() {
        for (File file : Objects.requireNonNull(new File("/dev/shm").listFiles())) {
            Matcher name = SHARED_CLOCK.matcher(file.getName());
            if (name.matches()
                    && ProcessHandle.of(Long.parseLong(name.group(1))).isEmpty()) {
                Trees.delete(file.toPath());
            }
        }
    }
}
