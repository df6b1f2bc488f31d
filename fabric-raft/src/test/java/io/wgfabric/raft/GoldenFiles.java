package io.wgfabric.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import io.wgfabric.raft.consensus.VoterConfiguration;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks disk and wire encodings against golden files, which must remain readable forever. A file has a description
 * line, followed by a hex and ASCII dump with 16 bytes per line. Only the bytes are compared, because the description
 * contains Java names, which may change. With {@code -Dgolden.write=true} a missing file is written and the test still
 * fails, so that the file gets reviewed; an existing file is never overwritten.
 */
public final class GoldenFiles {
    private static final Path ROOT = Path.of("src/test/resources/golden");
    private static final HexFormat HEX = HexFormat.ofDelimiter(" ");
    private static final int BYTES_PER_LINE = 16;

    private GoldenFiles() {}

    /** Asserts that the bytes match the golden file, and returns the golden bytes. */
    public static byte[] check(String name, Object value, byte[] actual) {
        Path file = ROOT.resolve(name + ".hex");
        try {
            if (!Files.exists(file)) {
                if (Boolean.getBoolean("golden.write")) {
                    Files.createDirectories(ROOT.resolve(name).getParent());
                    Files.writeString(file, "# " + describe(value) + "\n" + dump(actual));
                    fail("wrote " + file + "; review and commit it, then rerun without -Dgolden.write");
                }
                fail(file + " is missing; run once with -Dgolden.write=true");
            }
            byte[] golden = parse(Files.readString(file));
            assertEquals(dump(golden), dump(actual), "encoding of " + name + " differs from its golden file");
            return golden;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the bytes of a legacy format that this version reads but no longer writes. */
    public static byte[] read(String name) {
        try {
            return parse(Files.readString(ROOT.resolve(name + ".hex")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String dump(byte[] bytes) {
        StringBuilder out = new StringBuilder();
        for (int offset = 0; offset < bytes.length; offset += BYTES_PER_LINE) {
            int end = Math.min(bytes.length, offset + BYTES_PER_LINE);
            StringBuilder ascii = new StringBuilder();
            for (int i = offset; i < end; i++) {
                ascii.append(bytes[i] >= ' ' && bytes[i] < 0x7f ? (char) bytes[i] : '.');
            }
            out.append(String.format(
                    Locale.ROOT, "%06x  %-47s  |%s|%n", offset, HEX.formatHex(bytes, offset, end), ascii));
        }
        return out.toString().replace("\r", "");
    }

    private static byte[] parse(String text) {
        StringBuilder hex = new StringBuilder();
        text.lines().filter(line -> !line.startsWith("#")).forEach(line -> hex.append(line, 8, 56));
        return HEX.parseHex(hex.toString().strip().replaceAll(" +", " "));
    }

    /** Returns the names of the golden files in a directory. */
    public static Set<String> names(String directory) {
        try (Stream<Path> files = Files.list(ROOT.resolve(directory))) {
            return files.map(file -> String.valueOf(file.getFileName()).replaceFirst("\\.hex$", ""))
                    .collect(Collectors.toSet());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a deep string representation of a value, including array contents. */
    public static String describe(Object value) {
        if (value instanceof byte[] bytes) {
            return "'" + new String(bytes, StandardCharsets.ISO_8859_1).replaceAll("[^ -~]", ".") + "'";
        }
        if (value instanceof List<?> items) {
            return items.stream().map(GoldenFiles::describe).toList().toString();
        }
        if (!(value instanceof Record record) || value instanceof Enum || value instanceof VoterConfiguration) {
            return String.valueOf(value);
        }
        StringBuilder out = new StringBuilder(record.getClass().getSimpleName()).append('[');
        String separator = "";
        for (RecordComponent component : record.getClass().getRecordComponents()) {
            try {
                component.getAccessor().setAccessible(true);
                Object componentValue = component.getAccessor().invoke(record);
                out.append(separator).append(component.getName()).append('=');
                out.append(componentValue == null ? "none" : describe(componentValue));
                separator = ", ";
            } catch (ReflectiveOperationException e) {
                throw new LinkageError(e.getMessage(), e);
            }
        }
        return out.append(']').toString();
    }
}
