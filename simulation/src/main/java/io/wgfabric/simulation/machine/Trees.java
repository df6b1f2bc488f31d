package io.wgfabric.simulation.machine;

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

/** Reads, writes and removes files of a lab; each failure is a {@link LabException}. */
public final class Trees {
    /** The folder of this machine for temporary files. */
    public static final Path TEMPORARY = Path.of(System.getProperty("java.io.tmpdir"));

    private Trees() {}

    /** Makes a folder with its parents, and returns it. */
    public static Path create(Path folder) {
        try {
            return Files.createDirectories(folder);
        } catch (IOException e) {
            throw new LabException("cannot make " + folder + ": " + e.getMessage(), e);
        }
    }

    /** Makes a folder with a new name, which only its owner enters. */
    public static Path temporary(Path parent, String prefix) {
        try {
            return Files.createTempDirectory(create(parent.toAbsolutePath()), prefix);
        } catch (IOException e) {
            throw new LabException("cannot make a folder in " + parent + ": " + e.getMessage(), e);
        }
    }

    /** Writes a file, and returns it. */
    public static Path write(Path file, String text, OpenOption... options) {
        create(file.toAbsolutePath().resolveSibling(""));
        try {
            return Files.writeString(file, text, options);
        } catch (IOException e) {
            throw new LabException("cannot write " + file + ": " + e.getMessage(), e);
        }
    }

    public static void append(Path file, String text) {
        write(file, text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    /** Returns the text of a file after this many bytes; empty if there is no such file. */
    public static String read(Path file, long skipped) {
        try (InputStream in = Files.newInputStream(file)) {
            in.skipNBytes(skipped);
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (NoSuchFileException e) {
            return "";
        } catch (IOException e) {
            throw new LabException("cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    /** Removes a folder, or nothing if there is none. */
    public static void delete(Path folder) {
        if (!Files.exists(folder)) {
            return;
        }
        try (Stream<Path> content = Files.walk(folder)) {
            for (Path path : content.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(path);
            }
        } catch (IOException | UncheckedIOException e) {
            throw new LabException("cannot remove " + folder + ": " + e.getMessage(), e);
        }
    }
}
