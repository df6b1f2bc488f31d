package io.wgfabric.raft.wal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.raft.consensus.PersistentRaftState;
import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.consensus.RaftStepOutput.HardState;
import io.wgfabric.raft.consensus.SnapshotMeta;
import io.wgfabric.raft.consensus.VoterConfiguration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WriteAheadLogTest {
    private static final VoterConfiguration ABC = VoterConfiguration.of(List.of("a", "b", "c"));

    @TempDir
    Path directory;

    private WriteAheadLog open() throws IOException {
        return WriteAheadLog.open(directory, "cluster/a");
    }

    private static RaftEntry command(long index, long term) {
        return new RaftEntry(index, term, RaftEntry.Kind.COMMAND, 7, index, ("command " + index).getBytes(UTF_8));
    }

    private static List<RaftEntry> commands(long from, long to, long term) {
        return LongStream.rangeClosed(from, to)
                .mapToObj(index -> command(index, term))
                .toList();
    }

    private static int entryCount(WriteAheadLog wal) {
        return wal.persistentState().entries().size();
    }

    private void appendAndClose(List<RaftEntry> entries, long commitIndex) throws IOException {
        try (WriteAheadLog wal = open()) {
            wal.append(entries, commitIndex);
        }
    }

    private PersistentRaftState load() throws IOException {
        try (WriteAheadLog wal = open()) {
            return wal.persistentState();
        }
    }

    private Path lastSegment() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(".wal"))
                    .sorted()
                    .reduce((a, b) -> b)
                    .orElseThrow();
        }
    }

    @Test
    void appendedEntriesSurviveRestart() throws IOException {
        try (WriteAheadLog wal = open()) {
            wal.saveHardState(new HardState(3, "b"));
            wal.append(commands(1, 3, 2), 0);
            wal.append(commands(4, 5, 3), 3);
            wal.append(commands(5, 6, 4), 4);
        }
        PersistentRaftState loaded = load();
        assertEquals(4, loaded.term(), "the restored term must be at least the term of the last entry");
        assertEquals(
                List.of(2L, 2L, 2L, 3L, 4L, 4L),
                loaded.entries().stream().map(RaftEntry::term).toList());
        assertArrayEquals(command(5, 4).data(), loaded.entries().get(4).data());
        assertEquals(7, loaded.entries().get(4).origin());
        assertEquals(4, loaded.commitIndex());
    }

    @Test
    void forceSingleVoterRaisesTermAndIsIdempotent() throws IOException {
        try (WriteAheadLog wal = open()) {
            wal.saveHardState(new HardState(1, null));
            wal.append(List.of(RaftEntry.configuration(1, 1, ABC)), 0);
            wal.append(commands(2, 3, 4), 2);
            wal.saveHardState(new HardState(9, "b"));
            wal.forceSingleVoter("a");
            wal.forceSingleVoter("a");
        }
        try (WriteAheadLog wal = open()) {
            PersistentRaftState loaded = wal.persistentState();
            assertEquals(10, loaded.term());
            assertNull(loaded.vote());
            assertEquals(4, loaded.entries().size());
            assertEquals(10, loaded.entries().get(3).term());
            assertEquals(VoterConfiguration.of(List.of("a")), wal.configuration());
        }
    }

    @Test
    void forceSingleVoterSurvivesCrashBeforeTermIsWritten() throws IOException {
        byte[] voteBefore;
        try (WriteAheadLog wal = open()) {
            wal.saveHardState(new HardState(3, "b"));
            wal.append(List.of(RaftEntry.configuration(1, 1, ABC)), 1);
            voteBefore = Files.readAllBytes(directory.resolve("vote"));
            wal.forceSingleVoter("a");
        }
        Files.write(directory.resolve("vote"), voteBefore);
        try (WriteAheadLog wal = open()) {
            wal.forceSingleVoter("a");
            assertEquals(4, wal.persistentState().term());
            assertNull(wal.persistentState().vote(), "the vote from term 3 must not carry over to term 4");
            assertEquals(2, entryCount(wal));
        }
    }

    @Test
    void truncatesTornTail() throws IOException {
        appendAndClose(commands(1, 2, 1), 0);
        Path file = lastSegment();
        byte[] original = Files.readAllBytes(file);
        appendAndClose(commands(3, 4, 1), 0);
        byte[] extended = Files.readAllBytes(file);
        for (int length = original.length; length < extended.length - LogSegmentFormat.SYNC_MARKER_BYTES; length += 7) {
            Files.write(file, Arrays.copyOf(extended, length));
            assertEquals(2, load().entries().size(), "truncated to " + length + " bytes");
            assertEquals(original.length, Files.size(file));
        }
        byte[] zeros = extended.clone();
        Arrays.fill(zeros, original.length + 40, zeros.length, (byte) 0);
        Files.write(file, zeros);
        try (WriteAheadLog wal = open()) {
            assertEquals(2, entryCount(wal));
            wal.append(commands(3, 3, 1), 0);
        }
        assertEquals(3, load().entries().size());
    }

    /**
     * Verifies that recovery discards an unsynced write with missing pages. A disk may write the pages of one sync in
     * any order, so a power failure can lose any of them.
     */
    @Test
    void discardsUnsyncedWriteWithAnyPagesMissing() throws IOException {
        int page = 512;
        byte[] synced;
        try (WriteAheadLog wal = open()) {
            wal.append(commands(1, 2, 1), 0);
            synced = Files.readAllBytes(lastSegment());
            byte[] large = "some text ".repeat(200).getBytes(UTF_8);
            wal.append(List.of(new RaftEntry(3, 1, RaftEntry.Kind.COMMAND, 7, 3, large)), 0);
        }
        Path file = lastSegment();
        byte[] original = withoutSyncMarker(Files.readAllBytes(file));
        int frameStart = synced.length - LogSegmentFormat.SYNC_MARKER_BYTES;
        for (int missing = 1; missing < 1 << 5; missing++) {
            byte[] zeros = original.clone();
            byte[] garbage = original.clone();
            for (int offset = frameStart; offset < original.length; offset++) {
                if ((missing & (1 << (offset / page))) != 0) {
                    zeros[offset] = offset < synced.length ? synced[offset] : 0;
                    garbage[offset] = (byte) (37 * offset);
                }
            }
            for (byte[] contents : List.of(zeros, garbage)) {
                Files.write(file, contents);
                try (WriteAheadLog wal = open()) {
                    assertEquals(2, entryCount(wal), "missing pages " + Integer.toBinaryString(missing));
                    wal.append(commands(3, 3, 1), 0);
                }
                assertEquals(3, load().entries().size());
            }
        }
    }

    private static byte[] withoutSyncMarker(byte[] segment) {
        return Arrays.copyOf(segment, segment.length - LogSegmentFormat.SYNC_MARKER_BYTES);
    }

    @Test
    void rejectsCorruptPageInSyncedFrame() throws IOException {
        appendAndClose(List.of(new RaftEntry(1, 1, RaftEntry.Kind.COMMAND, 7, 1, new byte[5000])), 0);
        Path file = lastSegment();
        byte[] bytes = Files.readAllBytes(file);
        Arrays.fill(bytes, 512, 1024, (byte) 1);
        Files.write(file, bytes);
        assertThrows(CorruptDataException.class, this::open, "the sync marker proves that the frame was synced");
    }

    @Test
    void detectsBitFlipAnywhereInSegment() throws IOException {
        try (WriteAheadLog wal = open()) {
            wal.append(commands(1, 2, 1), 0);
            wal.append(commands(3, 4, 1), 2);
        }
        Path file = lastSegment();
        byte[] original = Files.readAllBytes(file);
        for (int offset = 0; offset < original.length; offset += 3) {
            byte[] corrupt = original.clone();
            corrupt[offset] ^= 0x10;
            Files.write(file, corrupt);
            if (offset < original.length - LogSegmentFormat.SYNC_MARKER_BYTES) {
                IOException failure = assertThrows(IOException.class, this::open, "bit flipped at offset " + offset);
                assertTrue(String.valueOf(failure.getMessage()).contains("rejoin the cluster"), failure.getMessage());
            } else {
                assertEquals(4, load().entries().size(), "a corrupt sync marker must not lose entries");
            }
        }
    }

    @Test
    void rejectsLowerTermAndChangedVote() throws IOException {
        try (WriteAheadLog wal = open()) {
            wal.saveHardState(new HardState(5, "b"));
            assertThrows(IllegalArgumentException.class, () -> wal.saveHardState(new HardState(4, null)));
            assertThrows(IllegalArgumentException.class, () -> wal.saveHardState(new HardState(5, "c")));
            assertThrows(IllegalArgumentException.class, () -> wal.saveHardState(new HardState(5, null)));
        }
        PersistentRaftState loaded = load();
        assertEquals(5, loaded.term());
        assertEquals("b", loaded.vote());
    }

    @Test
    void rejectsCorruptOrMissingVoteFile() throws IOException {
        try (WriteAheadLog wal = open()) {
            wal.saveHardState(new HardState(5, "b"));
        }
        Path file = directory.resolve("vote");
        byte[] original = Files.readAllBytes(file);
        for (int offset = 0; offset < original.length; offset++) {
            byte[] corrupt = original.clone();
            corrupt[offset] ^= 1;
            Files.write(file, corrupt);
            assertThrows(IOException.class, this::open, "bit flipped at offset " + offset);
        }
        Files.delete(file);
        assertThrows(CorruptDataException.class, this::open);
    }

    @Test
    void rejectsDataOfAnotherMember() throws IOException {
        open().close();
        IOException failure = assertThrows(IOException.class, () -> WriteAheadLog.open(directory, "cluster/b"));
        assertTrue(
                String.valueOf(failure.getMessage()).contains("belongs to Raft member 'cluster/a'"),
                failure.getMessage());
    }

    @Test
    void locksDataDirectory() throws IOException {
        try (WriteAheadLog wal = open()) {
            assertTrue(wal.isNew());
            assertThrows(IOException.class, this::open);
        }
    }

    @Test
    void restoresSnapshotAndFollowingEntries() throws IOException {
        byte[] state = "state".getBytes(UTF_8);
        try (WriteAheadLog wal = open()) {
            wal.append(commands(1, 10, 1), 0);
            wal.snapshots().write(new SnapshotMeta(8, 1, ABC), state);
            wal.compactTo(6);
            wal.append(commands(11, 12, 2), 11);
        }
        try (WriteAheadLog wal = open()) {
            PersistentRaftState loaded = wal.persistentState();
            assertEquals(new SnapshotMeta(8, 1, ABC), loaded.snapshot());
            assertEquals(12, loaded.baseIndex() + loaded.entries().size());
            SnapshotStore.StoredSnapshot stored = wal.snapshots().latest();
            assertArrayEquals(state, stored == null ? null : wal.snapshots().read(stored));
        }
    }

    @Test
    void installedSnapshotReplacesShorterOrConflictingLog() throws IOException {
        try (WriteAheadLog wal = open()) {
            wal.append(commands(1, 5, 1), 0);
            wal.install(new SnapshotMeta(9, 3, ABC), new byte[] {1});
            wal.append(commands(10, 11, 3), 9);
            wal.install(new SnapshotMeta(11, 4, ABC), new byte[] {2});
        }
        PersistentRaftState loaded = load();
        assertEquals(11, loaded.baseIndex());
        assertEquals(4, loaded.baseTerm());
        assertEquals(0, loaded.entries().size());
    }

    @Test
    void snapshotWinsAfterCrashBeforeLogReset(@TempDir Path other) throws IOException {
        appendAndClose(commands(1, 5, 1), 5);
        try (WriteAheadLog wal = WriteAheadLog.open(other, "cluster/a")) {
            wal.install(new SnapshotMeta(9, 3, ABC), new byte[] {1});
        }
        String name = String.format(Locale.ROOT, "%020d.snapshot", 9);
        Files.copy(other.resolve(name), directory.resolve(name), StandardCopyOption.REPLACE_EXISTING);
        Files.write(directory.resolve("half.snapshot.tmp"), new byte[] {1, 2, 3});
        try (WriteAheadLog wal = open()) {
            assertEquals(9, wal.persistentState().baseIndex());
            wal.append(commands(10, 10, 3), 9);
        }
        assertEquals(1, load().entries().size());
    }

    @Test
    void rejectsCorruptOrMissingSnapshot() throws IOException {
        try (WriteAheadLog wal = open()) {
            wal.install(new SnapshotMeta(9, 3, ABC), "a state of some length".getBytes(UTF_8));
        }
        Path file = directory.resolve(String.format(Locale.ROOT, "%020d.snapshot", 9));
        byte[] original = Files.readAllBytes(file);
        for (int offset = 0; offset < original.length; offset++) {
            byte[] corrupt = original.clone();
            corrupt[offset] ^= 4;
            Files.write(file, corrupt);
            assertThrows(IOException.class, this::readLatestSnapshot, "bit flipped at offset " + offset);
        }
        Files.delete(file);
        assertThrows(CorruptDataException.class, this::open);
    }

    private void readLatestSnapshot() throws IOException {
        try (WriteAheadLog wal = open()) {
            wal.snapshots().read(Objects.requireNonNull(wal.snapshots().latest()));
        }
    }

    @Test
    void rejectsLogWithMissingSegment() throws IOException {
        try (WriteAheadLog wal = open()) {
            fillThreeSegments(wal);
        }
        Path second = directory.resolve(String.format(Locale.ROOT, "%020d.wal", 2));
        assertTrue(Files.exists(second));
        Files.delete(second);
        assertThrows(CorruptDataException.class, this::open);
    }

    private static void fillThreeSegments(WriteAheadLog wal) throws IOException {
        byte[] large = new byte[1 << 20];
        for (int i = 1; i <= 40; i++) {
            wal.append(List.of(new RaftEntry(i, 1, RaftEntry.Kind.COMMAND, 1, i, large)), 0);
        }
    }

    @Test
    void overwritesAcrossSegmentsAndDeletesCompactedSegments() throws IOException {
        try (WriteAheadLog wal = open()) {
            fillThreeSegments(wal);
            wal.append(List.of(command(10, 2)), 0);
            wal.append(commands(11, 12, 2), 0);
        }
        try (WriteAheadLog wal = open()) {
            assertEquals(12, entryCount(wal));
            assertEquals(2, wal.persistentState().entries().get(9).term());
            wal.snapshots().write(new SnapshotMeta(11, 2, ABC), new byte[] {1});
            wal.compactTo(11);
        }
        PersistentRaftState loaded = load();
        assertEquals(12, loaded.baseIndex() + loaded.entries().size());
        try (Stream<Path> files = Files.list(directory)) {
            assertEquals(
                    1, files.filter(file -> file.toString().endsWith(".wal")).count());
        }
    }

    @Test
    void recoversFromCrashBetweenSegmentDeletions() throws IOException {
        try (WriteAheadLog wal = WriteAheadLog.open(LocalRaftFileSystem.open(directory), "cluster/a", 150)) {
            wal.append(commands(1, 3, 1), 0);
            wal.append(commands(4, 4, 1), 0);
            wal.append(commands(3, 5, 2), 0);
            Path second = directory.resolve(String.format(Locale.ROOT, "%020d.wal", 2));
            byte[] contents = Files.readAllBytes(second);
            wal.snapshots().write(new SnapshotMeta(4, 2, ABC), new byte[] {1});
            wal.compactTo(4);
            assertFalse(Files.exists(second));
            Files.write(second, contents);
        }
        PersistentRaftState loaded = load();
        assertEquals(5, loaded.baseIndex() + loaded.entries().size());
        assertEquals(2, loaded.entries().get(loaded.entries().size() - 1).term());
    }

    @Test
    void bootstrapCreatesSingleVoterAndCannotBeRepeated() throws IOException {
        try (WriteAheadLog wal = open()) {
            wal.bootstrap("a");
            assertThrows(IllegalStateException.class, () -> wal.bootstrap("a"));
        }
        PersistentRaftState loaded = load();
        assertEquals(1, loaded.term());
        assertNull(loaded.vote());
        RaftEntry first = loaded.entries().get(0);
        assertEquals(VoterConfiguration.of(List.of("a")), VoterConfiguration.decode(first.data()));
    }
}
