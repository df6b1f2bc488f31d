package io.wgfabric.core.internal.codec;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Reads and checks golden files: stored reference encodings that every later version must still read. Each holds one
 * JSON document and a newline. With {@code -Dgolden.write=true}, a missing file is created and the test still fails, so
 * that the file gets reviewed. Existing files are never overwritten.
 */
final class GoldenFiles {
    private static final Path ROOT = Path.of("src/test/resources/golden");

    private GoldenFiles() {}

    static void check(String name, byte[] actual) {
        assertEquals(
                load(name, actual),
                new String(actual, StandardCharsets.UTF_8),
                "encoding of " + name + " differs from its golden file");
    }

    /** Returns the contents of a golden file. {@code actual} is used only to create a missing file. */
    static byte[] read(String name, byte[] actual) {
        return load(name, actual).getBytes(StandardCharsets.UTF_8);
    }

    private static String load(String name, byte[] actual) {
        Path file = ROOT.resolve(name + ".json");
        try {
            if (!Files.exists(file)) {
                if (Boolean.getBoolean("golden.write")) {
                    Files.createDirectories(ROOT.resolve(name).getParent());
                    Files.writeString(file, new String(actual, StandardCharsets.UTF_8) + "\n");
                    fail("created " + file + "; review and commit it, then run again without -Dgolden.write");
                }
                fail("golden file " + file + " not found; run once with -Dgolden.write=true");
            }
            String text = Files.readString(file);
            assertTrue(text.endsWith("\n"), file + " must end with a newline");
            return text.substring(0, text.length() - 1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static SortedSet<String> names(String directory) {
        TreeSet<String> names = new TreeSet<>();
        try (Stream<Path> files = Files.list(ROOT.resolve(directory))) {
            files.forEach(file -> names.add(
                    directory + "/" + String.valueOf(file.getFileName()).replaceFirst("\\.json$", "")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return names;
    }
}
