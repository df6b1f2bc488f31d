package io.wgfabric.lab;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Searches files and process memory for secret byte strings. Reading process memory requires Linux and root. */
final class PrivateKeyScanner {
    private static final int CHUNK_BYTES = 1 << 16;

    /** The file name suffix of JVM class data archives. Scans skip them: they are large and contain only classes. */
    private static final String CDS_ARCHIVE_SUFFIX = ".jsa";

    private static final int PREFIX_BYTES = 2;

    private final List<byte[]> secrets = new ArrayList<>();
    private final List<String> labels = new ArrayList<>();

    /** A lookup table of the first two bytes of every secret. It lets a scan skip most positions quickly. */
    private final boolean[] firstPairs = new boolean[1 << (8 * PREFIX_BYTES)];

    /** A second filter that speeds up the scan. It checks bytes 3 and 4, as leading zeros match most of memory. */
    private final boolean[] secondPairs = new boolean[firstPairs.length];

    private int maxSecretLength;

    /** Adds a secret to search for, with the label to report when it is found. */
    void addSecret(String label, byte[] bytes) {
        if (bytes.length < 2 * PREFIX_BYTES) {
            throw new IllegalArgumentException(
                    "cannot scan for a leaked secret: the secret is too short to match reliably");
        }
        secrets.add(bytes.clone());
        labels.add(label);
        firstPairs[bytePair(bytes, 0)] = true;
        secondPairs[bytePair(bytes, PREFIX_BYTES)] = true;
        maxSecretLength = Math.max(maxSecretLength, bytes.length);
    }

    private static int bytePair(byte[] bytes, int offset) {
        return (bytes[offset] & 0xff) << 8 | (bytes[offset + 1] & 0xff);
    }

    /** Searches a file or directory tree for known secrets. Returns the labels of those found. */
    Set<String> scanFiles(Path root) throws IOException {
        Set<String> matches = new TreeSet<>();
        if (!Files.exists(root)) {
            return matches;
        }
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
                    scan(in, 0, in.length(), matches);
                }
            }
        } catch (UncheckedIOException e) {
            throw new IOException("cannot read " + root, e);
        }
        return matches;
    }

    /** Returns the labels of the secrets found in the writable memory of a running process. */
    Set<String> scanMemory(long pid) throws IOException {
        Set<String> matches = new TreeSet<>();
        Path procDirectory = Path.of("/proc", Long.toString(pid));
        try (RandomAccessFile memory =
                new RandomAccessFile(procDirectory.resolve("mem").toFile(), "r")) {
            for (String line : Files.readAllLines(procDirectory.resolve("maps"), StandardCharsets.UTF_8)) {
                String[] fields = line.split(" ", 3);
                if (fields[1].startsWith("rw") && !line.endsWith(CDS_ARCHIVE_SUFFIX)) {
                    String[] range = fields[0].split("-", 2);
                    scan(memory, Long.parseUnsignedLong(range[0], 16), Long.parseUnsignedLong(range[1], 16), matches);
                }
            }
        }
        return matches;
    }

    private void scan(RandomAccessFile in, long from, long to, Set<String> matches) throws IOException {
        byte[] buffer = new byte[CHUNK_BYTES + maxSecretLength];
        byte[] zeros = new byte[CHUNK_BYTES + maxSecretLength];
        int overlap = 0;
        in.seek(from);
        for (long offset = from; offset < to; ) {
            int count;
            try {
                count = in.read(buffer, overlap, (int) Math.min(CHUNK_BYTES, to - offset));
            } catch (IOException e) {
                // The page belongs to a device or was unmapped in the meantime.
                return;
            }
            if (count <= 0) {
                return;
            }
            offset += count;
            int filled = overlap + count;
            // Much of a JVM's memory is never written.
            if (!Arrays.equals(buffer, 0, filled, zeros, 0, filled)) {
                find(buffer, filled, matches);
            }
            // Carry over the tail so that a secret that spans two chunks is found.
            overlap = Math.min(filled, maxSecretLength - 1);
            System.arraycopy(buffer, filled - overlap, buffer, 0, overlap);
        }
    }

    private void find(byte[] buffer, int filled, Set<String> matches) {
        for (int offset = 0; offset + 2 * PREFIX_BYTES <= filled; offset++) {
            if (!firstPairs[bytePair(buffer, offset)] || !secondPairs[bytePair(buffer, offset + PREFIX_BYTES)]) {
                continue;
            }
            for (int i = 0; i < secrets.size(); i++) {
                byte[] bytes = secrets.get(i);
                int end = offset + bytes.length;
                if (end <= filled && Arrays.equals(bytes, 0, bytes.length, buffer, offset, end)) {
                    matches.add(labels.get(i));
                }
            }
        }
    }
}
