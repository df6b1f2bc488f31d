package io.wgfabric.simulation.internal.machine;

import io.wgfabric.protocol.internal.storage.FileErrors;
import io.wgfabric.simulation.TestClusterException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.stream.Stream;

/** File utilities for tests. They report I/O errors as {@link TestClusterException}. */
public final class TestFileUtils {
    public static final Path TEMP_DIRECTORY = Path.of(System.getProperty("java.io.tmpdir"));

    private TestFileUtils() {}

    public static Path createDirectories(Path directory) {
        try {
            return Files.createDirectories(directory);
        } catch (IOException e) {
            throw new TestClusterException("cannot create directory " + directory + ": " + FileErrors.reason(e), e);
        }
    }

    /** Creates a uniquely named directory that only its owner can access. */
    public static Path createTempDirectory(Path parent, String prefix) {
        try {
            return Files.createTempDirectory(createDirectories(parent.toAbsolutePath()), prefix);
        } catch (IOException e) {
            throw new TestClusterException(
                    "cannot create a temporary directory in " + parent + ": " + FileErrors.reason(e), e);
        }
    }

    public static Path write(Path file, String text, OpenOption... options) {
        createDirectories(file.toAbsolutePath().resolveSibling(""));
        try {
            return Files.writeString(file, text, options);
        } catch (IOException e) {
            throw new TestClusterException("cannot write " + file + ": " + FileErrors.reason(e), e);
        }
    }

    public static void append(Path file, String text) {
        write(file, text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    /** Returns the contents of a file from the given byte offset, or an empty string if the file does not exist. */
    public static String read(Path file, long offset) {
        try (InputStream in = Files.newInputStream(file)) {
            in.skipNBytes(offset);
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (NoSuchFileException e) {
            return "";
        } catch (IOException e) {
            throw new TestClusterException("cannot read " + file + ": " + FileErrors.reason(e), e);
        }
    }

    public static void deleteRecursively(Path directory) {
        if (!Files.exists(directory)) {
            return;
        }
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(path);
            }
        } catch (IOException | UncheckedIOException e) {
            throw new TestClusterException("cannot remove " + directory + ": " + FileErrors.describe(e), e);
        }
    }

    /** Copies a file, or a directory with its contents, to a path that does not exist yet. */
    public static void copyRecursively(Path source, Path target) {
        try (Stream<Path> files = Files.walk(source)) {
            for (Path file : files.toList()) {
                Files.copy(file, target.resolve(source.relativize(file)));
            }
        } catch (IOException e) {
            throw new TestClusterException(
                    "cannot copy " + source + " to " + target + ": " + FileErrors.describe(e), e);
        }
    }
}
