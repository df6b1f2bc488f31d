package io.wgfabric.raft.scenario;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDirFactory;

/**
 * Creates temporary directories on tmpfs to make fsync fast. Falls back to the default location if tmpfs is
 * unavailable. These tests simulate process kills, which leave files intact with or without a sync.
 */
final class TmpfsTempDirFactory implements TempDirFactory {
    private static final Path TMPFS = Path.of("/dev/shm");

    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext context) throws IOException {
        return Files.isWritable(TMPFS)
                ? Files.createTempDirectory(TMPFS, "scenario")
                : Files.createTempDirectory("scenario");
    }
}
