package io.wgfabric.cli.support;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/** Checks the files that a command is to create, before it asks a manager for their contents. */
public final class OutputFiles {
    private OutputFiles() {}

    /** Throws if the file exists or cannot be created. */
    public static void requireCreatable(Path file) throws IOException {
        if (Files.isDirectory(file)) {
            throw new IOException(file + " is a directory; add a file name");
        }
        if (Files.exists(file)) {
            throw new IOException(file + " already exists; choose another file");
        }
        Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
        if (!Files.isDirectory(directory)) {
            throw new IOException("cannot write " + file + ": there is no directory " + directory
                    + "; create it, or choose another file");
        }
        if (!Files.isWritable(directory)) {
            throw new IOException(
                    "cannot write " + file + ": " + directory + " is not writable; choose another directory");
        }
    }
}
