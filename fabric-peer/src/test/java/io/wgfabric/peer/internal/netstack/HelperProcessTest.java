package io.wgfabric.peer.internal.netstack;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "The fake helpers are shell scripts")
final class HelperProcessTest {
    private static final String ADVICE = "; check that it belongs to this version and platform";

    private final Path data;
    private final Path helper;

    HelperProcessTest(@TempDir Path data, @TempDir Path programs) {
        this.data = data;
        this.helper = programs.resolve("helper");
    }

    @Test
    void reportsMissingHelper() throws IOException {
        assertStartFails(helper + " does not exist; correct its path");
    }

    @Test
    void reportsHelperThatIsNotExecutable() throws IOException {
        Files.createFile(helper);

        assertStartFails(helper + " is not executable; run 'chmod +x' on it");
    }

    @Test
    void reportsProgramThatExits() throws IOException {
        install("#!/bin/sh\nexit 1\n");

        assertStartFails("(it exited without output)" + ADVICE);
    }

    @Test
    void reportsProgramThatTheSystemCannotLoad() throws IOException {
        install("#!/nonexistent/loader\n");

        assertStartFails(ADVICE);
    }

    @Test
    void stopsHelperOfAnotherVersion() throws IOException {
        install("#!/bin/sh\necho $$ >\"$0.pid\"\necho fabric-netstack protocol 0\nexec cat\n");

        assertStartFails("(it printed 'fabric-netstack protocol 0')" + ADVICE);
        long pid = Long.parseLong(Files.readString(Path.of(helper + ".pid")).strip());
        assertFalse(ProcessHandle.of(pid).isPresent());
    }

    @Test
    void refusesDirectoryThatOtherUsersCanReplace() throws IOException {
        Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxrwxrwx"));
        String reason = "other users can write to " + data.toRealPath() + ";";
        assertStartFails(reason);

        Path nested = Files.createTempDirectory(data, "private");
        String message = assertThrows(IOException.class, () -> HelperProcess.start(nested, helper))
                .toString();
        assertTrue(message.contains(reason), message);
    }

    private void install(String script) throws IOException {
        assertTrue(Files.writeString(helper, script).toFile().setExecutable(true));
    }

    /** Also checks that the attempt leaves no files. */
    private void assertStartFails(String expected) throws IOException {
        String message = assertThrows(IOException.class, () -> HelperProcess.start(data, helper))
                .toString();

        assertTrue(message.contains(expected), message);
        try (var files = Files.list(data)) {
            assertEquals(List.of(), files.toList());
        }
    }
}
