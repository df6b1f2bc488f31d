package io.wgfabric.raft.scenario;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Generates the data directories left by crashes during snapshot installation. In order: the snapshot partly or fully
 * written under its temporary name; renamed; the old snapshot deleted; a new log segment empty, partly or fully
 * written; and the old segments deleted one by one.
 */
final class InterruptedSnapshotFixtures {
    private static final String SNAPSHOT_SUFFIX = ".snapshot";

    private final Path directory;
    private final SortedMap<String, byte[]> before;

    /** Reads the directory's files into memory. Call before the snapshot is installed. */
    InterruptedSnapshotFixtures(Path directory) throws IOException {
        this.directory = directory;
        this.before = readFiles();
    }

    private SortedMap<String, byte[]> readFiles() throws IOException {
        TreeMap<String, byte[]> contents = new TreeMap<>();
        try (DirectoryStream<Path> listing = Files.newDirectoryStream(directory)) {
            for (Path file : listing) {
                contents.put(String.valueOf(file.getFileName()), Files.readAllBytes(file));
            }
        }
        return contents;
    }

    /** Returns the number of possible crash points in a snapshot installation. Call after the installation. */
    int stateCount() throws IOException {
        return intermediateStates().size();
    }

    private List<Map<String, byte[]>> intermediateStates() throws IOException {
        SortedMap<String, byte[]> after = readFiles();
        TreeMap<String, byte[]> current = new TreeMap<>(before);
        List<Map<String, byte[]>> states = new ArrayList<>();
        states.add(new TreeMap<>(current));
        List<String> names = new ArrayList<>(after.keySet());
        names.sort((a, b) -> Boolean.compare(b.endsWith(SNAPSHOT_SUFFIX), a.endsWith(SNAPSHOT_SUFFIX)));
        for (String name : names) {
            byte[] content = after.get(name);
            byte[] old = before.get(name);
            if (content == null || (old != null && Arrays.equals(old, content))) {
                continue;
            }
            String initialName = name.endsWith(SNAPSHOT_SUFFIX) ? name + ".tmp" : name;
            for (int length : new int[] {0, content.length / 2, content.length}) {
                current.put(initialName, Arrays.copyOf(content, length));
                states.add(new TreeMap<>(current));
            }
            current.remove(initialName);
            current.put(name, content);
            states.add(new TreeMap<>(current));
            if (name.endsWith(SNAPSHOT_SUFFIX)) {
                deleteObsolete(current, after.keySet(), SNAPSHOT_SUFFIX, states);
            }
        }
        deleteObsolete(current, after.keySet(), "", states);
        return states;
    }

    private static void deleteObsolete(
            Map<String, byte[]> current, Set<String> kept, String suffix, List<Map<String, byte[]>> states) {
        for (String name : List.copyOf(current.keySet())) {
            if (name.endsWith(suffix) && !kept.contains(name)) {
                current.remove(name);
                states.add(new TreeMap<>(current));
            }
        }
    }

    /** Replaces the directory's files with those left by an interrupted snapshot write. */
    void restoreState(int state) throws IOException {
        Map<String, byte[]> contents = intermediateStates().get(state);
        for (String name : readFiles().keySet()) {
            Files.delete(directory.resolve(name));
        }
        for (Map.Entry<String, byte[]> entry : contents.entrySet()) {
            Files.write(directory.resolve(entry.getKey()), entry.getValue());
        }
    }
}
