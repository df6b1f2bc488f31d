package io.wgfabric.raft.wal;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.raft.GoldenFiles;
import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.consensus.SnapshotMeta;
import io.wgfabric.raft.consensus.VoterConfiguration;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the on-disk Raft formats against golden files. Later versions must be able to read this version's data. */
class DiskFormatGoldenTest {
    private static final String FIRST_SEGMENT = "00000000000000000001.wal";
    private static final String SECOND_SEGMENT = "00000000000000000002.wal";
    private static final VoterConfiguration CONFIGURATION = VoterConfiguration.of(List.of("n1", "ü2"));
    private static final RaftEntry CONFIGURATION_ENTRY = RaftEntry.configuration(1, 1, CONFIGURATION);
    private static final RaftEntry NOOP = RaftEntry.noop(2, 2);
    private static final RaftEntry COMMAND =
            new RaftEntry(3, 2, RaftEntry.Kind.COMMAND, 0x0102030405060708L, 9, text("a command"));
    private static final RaftEntry INTERNAL = new RaftEntry(4, 2, RaftEntry.Kind.INTERNAL, 0, 0, text("internal"));
    private static final RaftEntry DROPPED = new RaftEntry(5, 2, RaftEntry.Kind.COMMAND, 1, 2, text("dropped"));

    /** The offset of the last frame in the golden log file for format version 1. */
    private static final int LAST_FRAME_OFFSET = 0x133;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    @SuppressWarnings("NullAway.Init")
    private RaftFileSystem disk;

    @BeforeEach
    void setUp() throws IOException {
        disk = LocalRaftFileSystem.open(directory);
    }

    @AfterEach
    void tearDown() throws IOException {
        disk.close();
    }

    private static byte[] text(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private SegmentedLog openLog() throws IOException {
        return new SegmentedLog(disk, SegmentedLog.SEGMENT_BYTES);
    }

    private static void assertEntries(SegmentedLog log, RaftEntry... expected) {
        assertEquals(GoldenFiles.describe(List.of(expected)), GoldenFiles.describe(log.entries()));
    }

    /** Asserts that a file matches its golden file. Then overwrites the tested file with the golden bytes. */
    private void checkFile(String goldenName, Object description, String fileName) throws IOException {
        Path file = directory.resolve(fileName);
        Files.write(file, GoldenFiles.check(goldenName, description, Files.readAllBytes(file)));
    }

    @Test
    void segmentMatchesGoldenFile() throws IOException {
        try (SegmentedLog log = openLog()) {
            log.append(List.of(CONFIGURATION_ENTRY), 0);
            log.append(List.of(NOOP, COMMAND, INTERNAL, DROPPED), 3);
            log.truncateFrom(5);
        }
        checkFile("wal/segment-marked", List.of(CONFIGURATION_ENTRY, NOOP, COMMAND, INTERNAL, DROPPED), FIRST_SEGMENT);
        try (SegmentedLog log = openLog()) {
            assertEntries(log, CONFIGURATION_ENTRY, NOOP, COMMAND, INTERNAL);
            assertEquals(0, log.baseIndex());
            assertEquals(3, log.commitIndex());
        }
    }

    @Test
    void segmentAfterSnapshotMatchesGoldenFile() throws IOException {
        RaftEntry after = new RaftEntry(101, 7, RaftEntry.Kind.COMMAND, 3, 4, text("after"));
        try (SegmentedLog log = openLog()) {
            log.append(List.of(CONFIGURATION_ENTRY), 1);
            log.reset(100, 6);
            log.append(List.of(after), 101);
        }
        checkFile("wal/segment-reset-marked", List.of(after), SECOND_SEGMENT);
        try (SegmentedLog log = openLog()) {
            assertEntries(log, after);
            assertEquals(100, log.baseIndex());
            assertEquals(6, log.baseTerm());
            assertEquals(101, log.commitIndex());
        }
    }

    /**
     * Verifies that a log segment in format 1 is still readable. That format has no sync markers, so only a partly
     * written last frame is tolerated as a torn write.
     */
    @Test
    void readsVersion1SegmentAndContinuesInNewSegment() throws IOException {
        byte[] golden = GoldenFiles.read("wal/segment");
        Files.write(directory.resolve(FIRST_SEGMENT), golden);
        for (int attempt = 0; attempt < 2; attempt++) {
            try (SegmentedLog log = openLog()) {
                assertEntries(log, CONFIGURATION_ENTRY, NOOP, COMMAND, INTERNAL);
                assertEquals(3, log.commitIndex());
            }
            assertTrue(Files.exists(directory.resolve(SECOND_SEGMENT)));
        }
        Files.delete(directory.resolve(SECOND_SEGMENT));

        for (int offset = LAST_FRAME_OFFSET; offset < golden.length; offset++) {
            byte[] flipped = golden.clone();
            flipped[offset] ^= 1;
            Files.write(directory.resolve(FIRST_SEGMENT), flipped);
            assertThrows(CorruptDataException.class, this::openLog, "bit flipped at offset " + offset);
        }
        byte[] torn = Arrays.copyOf(golden, 3000);
        Arrays.fill(torn, 2048, 3000, (byte) 1);
        Files.write(directory.resolve(FIRST_SEGMENT), torn);
        try (SegmentedLog log = openLog()) {
            assertEquals(4, log.lastIndex());
        }
    }

    @Test
    void readsVersion1SegmentAfterSnapshot() throws IOException {
        Files.write(directory.resolve(FIRST_SEGMENT), GoldenFiles.read("wal/segment-reset"));
        try (SegmentedLog log = openLog()) {
            assertEquals(100, log.baseIndex());
            assertEquals(101, log.commitIndex());
        }
    }

    @Test
    void voteMatchesGoldenFile() throws IOException {
        checkVoteFile("wal/vote", "n2");
    }

    @Test
    void emptyVoteMatchesGoldenFile() throws IOException {
        checkVoteFile("wal/vote-nobody", null);
    }

    @Test
    void probationFlagMatchesGoldenFile() throws IOException {
        HardStateFile.open(disk, "vote", "c1/n1").write(7, null, true);
        checkFile("wal/vote-probation", "term 7, on probation, owner c1/n1", "vote");
        HardStateFile reopened = HardStateFile.open(disk, "vote", "c1/n1");
        assertEquals(7, reopened.term());
        assertTrue(reopened.probation());
    }

    private void checkVoteFile(String name, @Nullable String vote) throws IOException {
        HardStateFile.open(disk, "vote", "c1/n1").write(7, vote);
        checkFile(name, "term 7, vote " + vote + ", owner c1/n1", "vote");
        HardStateFile reopened = HardStateFile.open(disk, "vote", "c1/n1");
        assertEquals(7, reopened.term());
        assertEquals(vote, reopened.vote());
    }

    @Test
    void snapshotMatchesGoldenFile() throws IOException {
        SnapshotMeta meta = new SnapshotMeta(100, 6, CONFIGURATION);
        String name = new SnapshotStore(disk).write(meta, text("a state")).file();
        assertEquals("00000000000000000100.snapshot", name);
        checkFile("wal/snapshot", meta, name);
        SnapshotStore store = new SnapshotStore(disk);
        SnapshotStore.StoredSnapshot stored = Objects.requireNonNull(store.latest());
        assertEquals(meta, stored.meta());
        assertArrayEquals(text("a state"), store.read(stored));
    }
}
