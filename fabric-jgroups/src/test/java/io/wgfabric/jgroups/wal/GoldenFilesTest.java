package io.wgfabric.jgroups.wal;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.jgroups.GoldenFiles;
import io.wgfabric.jgroups.raft.RaftEntry;
import io.wgfabric.jgroups.raft.SnapshotMeta;
import io.wgfabric.jgroups.raft.VoterConfiguration;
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

/** The next version of the program can read what this one has on its disk. */
class GoldenFilesTest {
    private static final String FIRST = "00000000000000000001.wal";
    private static final String SECOND = "00000000000000000002.wal";
    private static final VoterConfiguration CONFIGURATION = VoterConfiguration.of(List.of("n1", "ü2"));
    private static final RaftEntry CONFIGURED = RaftEntry.configuration(1, 1, CONFIGURATION);
    private static final RaftEntry NOOP = RaftEntry.noop(2, 2);
    private static final RaftEntry COMMAND =
            new RaftEntry(3, 2, RaftEntry.Kind.COMMAND, 0x0102030405060708L, 9, text("a command"));
    private static final RaftEntry INTERNAL = new RaftEntry(4, 2, RaftEntry.Kind.INTERNAL, 0, 0, text("internal"));
    private static final RaftEntry DROPPED = new RaftEntry(5, 2, RaftEntry.Kind.COMMAND, 1, 2, text("dropped"));

    /** The offset of the last frame in the pinned segment of version 1. */
    private static final int TRUNCATION = 0x133;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path folder;

    @SuppressWarnings("NullAway.Init")
    private Disk disk;

    @BeforeEach
    void open() throws IOException {
        disk = DirectoryDisk.open(folder);
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    private static byte[] text(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** The segment has a base, entries of all kinds with a commit index, and a truncation. */
    @Test
    void segmentIsReadAndWrittenAsEver() throws IOException {
        try (SegmentLog log = new SegmentLog(disk, SegmentLog.SEGMENT_BYTES)) {
            log.append(List.of(CONFIGURED), 0);
            log.append(List.of(NOOP, COMMAND, INTERNAL, DROPPED), 3);
            log.truncateFrom(5);
        }
        byte[] pinned = GoldenFiles.check(
                "wal/segment-marked",
                List.of(CONFIGURED, NOOP, COMMAND, INTERNAL, DROPPED),
                Files.readAllBytes(folder.resolve(FIRST)));

        Files.write(folder.resolve(FIRST), pinned);
        try (SegmentLog log = new SegmentLog(disk, SegmentLog.SEGMENT_BYTES)) {
            assertEquals(
                    GoldenFiles.describe(List.of(CONFIGURED, NOOP, COMMAND, INTERNAL)),
                    GoldenFiles.describe(log.entries()));
            assertEquals(0, log.baseIndex());
            assertEquals(3, log.commit());
        }
    }

    /** A segment after a snapshot that the leader sent: all before it is void. */
    @Test
    void segmentAfterASnapshotIsReadAndWrittenAsEver() throws IOException {
        RaftEntry after = new RaftEntry(101, 7, RaftEntry.Kind.COMMAND, 3, 4, text("after"));
        try (SegmentLog log = new SegmentLog(disk, SegmentLog.SEGMENT_BYTES)) {
            log.append(List.of(CONFIGURED), 1);
            log.reset(100, 6);
            log.append(List.of(after), 101);
        }
        byte[] pinned = GoldenFiles.check(
                "wal/segment-reset-marked", List.of(after), Files.readAllBytes(folder.resolve(SECOND)));

        Files.write(folder.resolve(SECOND), pinned);
        try (SegmentLog log = new SegmentLog(disk, SegmentLog.SEGMENT_BYTES)) {
            assertEquals(GoldenFiles.describe(List.of(after)), GoldenFiles.describe(log.entries()));
            assertEquals(100, log.baseIndex());
            assertEquals(6, log.baseTerm());
            assertEquals(101, log.commit());
        }
    }

    /**
     * Segments of version 1 have no marks; what is wrong in the last frame is damage, unless a part was never written.
     */
    @Test
    void segmentWithoutMarksIsRead_andGoesOnInANewOne() throws IOException {
        byte[] pinned = GoldenFiles.read("wal/segment");
        Files.write(folder.resolve(FIRST), pinned);
        for (int start = 0; start < 2; start++) {
            try (SegmentLog log = new SegmentLog(disk, SegmentLog.SEGMENT_BYTES)) {
                assertEquals(
                        GoldenFiles.describe(List.of(CONFIGURED, NOOP, COMMAND, INTERNAL)),
                        GoldenFiles.describe(log.entries()));
                assertEquals(3, log.commit());
            }
            assertTrue(Files.exists(folder.resolve(SECOND)));
        }
        Files.delete(folder.resolve(SECOND));

        for (int at = TRUNCATION; at < pinned.length; at++) {
            byte[] flipped = pinned.clone();
            flipped[at] ^= 1;
            Files.write(folder.resolve(FIRST), flipped);
            assertThrows(DamagedException.class, () -> new SegmentLog(disk, SegmentLog.SEGMENT_BYTES), "at " + at);
        }
        byte[] torn = Arrays.copyOf(pinned, 3000);
        Arrays.fill(torn, 2048, 3000, (byte) 1);
        Files.write(folder.resolve(FIRST), torn);
        try (SegmentLog log = new SegmentLog(disk, SegmentLog.SEGMENT_BYTES)) {
            assertEquals(4, log.lastIndex());
        }
    }

    @Test
    void segmentAfterASnapshotWithoutMarksIsRead() throws IOException {
        Files.write(folder.resolve(FIRST), GoldenFiles.read("wal/segment-reset"));
        try (SegmentLog log = new SegmentLog(disk, SegmentLog.SEGMENT_BYTES)) {
            assertEquals(100, log.baseIndex());
            assertEquals(101, log.commit());
        }
    }

    @Test
    void voteIsReadAndWrittenAsEver() throws IOException {
        vote("wal/vote", "n2");
    }

    @Test
    void voteOfNobodyIsReadAndWrittenAsEver() throws IOException {
        vote("wal/vote-nobody", null);
    }

    /** A member that began with an empty disk and has no vote yet. */
    @Test
    void probationIsReadAndWrittenAsEver() throws IOException {
        Path file = folder.resolve("vote");
        VoteFile.open(disk, "vote", "c1/n1").write(7, null, true);
        byte[] pinned =
                GoldenFiles.check("wal/vote-probation", "term 7, on probation, owner c1/n1", Files.readAllBytes(file));

        Files.write(file, pinned);
        VoteFile read = VoteFile.open(disk, "vote", "c1/n1");
        assertEquals(7, read.term());
        assertTrue(read.probation());
    }

    private void vote(String name, @Nullable String vote) throws IOException {
        Path file = folder.resolve("vote");
        VoteFile.open(disk, "vote", "c1/n1").write(7, vote);
        byte[] pinned = GoldenFiles.check(name, "term 7, vote " + vote + ", owner c1/n1", Files.readAllBytes(file));

        Files.write(file, pinned);
        VoteFile read = VoteFile.open(disk, "vote", "c1/n1");
        assertEquals(7, read.term());
        assertEquals(vote, read.vote());
    }

    @Test
    void snapshotIsReadAndWrittenAsEver() throws IOException {
        SnapshotMeta meta = new SnapshotMeta(100, 6, CONFIGURATION);
        String name = new SnapshotFiles(disk).write(meta, text("a state")).file();
        assertEquals("00000000000000000100.snapshot", name);
        Path file = folder.resolve(name);
        byte[] pinned = GoldenFiles.check("wal/snapshot", meta, Files.readAllBytes(file));

        Files.write(file, pinned);
        SnapshotFiles files = new SnapshotFiles(disk);
        SnapshotFiles.Stored stored = Objects.requireNonNull(files.newest());
        assertEquals(meta, stored.meta());
        assertArrayEquals(text("a state"), files.read(stored));
    }
}
