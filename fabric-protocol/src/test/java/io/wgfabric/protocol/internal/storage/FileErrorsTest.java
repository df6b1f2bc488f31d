package io.wgfabric.protocol.internal.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.EOFException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FileErrorsTest {
    @Test
    void addsTheReasonThatTheJdkOmits(@TempDir Path directory) {
        Path missing = directory.resolve("missing");
        IOException unread = assertThrows(IOException.class, () -> Files.readString(missing));
        assertEquals(missing + ": No such file or directory", FileErrors.describe(unread));

        IOException uncreated = assertThrows(IOException.class, () -> Files.createDirectory(directory));
        assertEquals(directory + ": File exists", FileErrors.describe(uncreated));

        assertEquals("Permission denied", FileErrors.reason(new AccessDeniedException("/etc/hosts")));
    }

    @Test
    void keepsTheReasonOfTheOperatingSystem() {
        var failure = new FileSystemException("/etc/hosts", null, "Read-only file system");
        assertEquals("/etc/hosts: Read-only file system", FileErrors.describe(failure));
        assertEquals("Read-only file system", FileErrors.reason(failure));
    }

    @Test
    void describesOtherFailuresByMessageOrType() {
        assertEquals("No space left on device", FileErrors.describe(new IOException("No space left on device")));
        assertEquals("EOFException", FileErrors.describe(new EOFException()));
    }
}
