package io.wgfabric.jgroups.internal.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.internal.log.RaftLogMetricsListener;
import io.wgfabric.jgroups.internal.membership.Generation;
import io.wgfabric.jgroups.internal.membership.MemberId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class DurableLogTest {
    private final List<Throwable> failures = new ArrayList<>();

    @TempDir
    Path directory;

    private DurableLog log;

    @BeforeEach
    void open() throws IOException {
        log = open("owner");
    }

    private DurableLog open(String owner) throws IOException {
        return DurableLog.open(directory, "test", owner, () -> RaftLogMetricsListener.NONE, failures::add)
                .prepareForWriting();
    }

    @AfterEach
    void release() {
        log.release();
    }

    private void reopen() throws IOException {
        release();
        open();
    }

    private void assertReopenFails(String expected) {
        String message =
                String.valueOf(assertThrows(IOException.class, this::reopen).getMessage());
        assertTrue(message.contains(expected), message);
    }

    private void append(long term, String... commands) {
        var batch = new LogEntries();
        Arrays.stream(commands).forEach(command -> batch.add(new LogEntry(term, command.getBytes(UTF_8))));
        log.append(log.lastAppended() + 1, batch);
    }

    private static Snapshot snapshot(long index, long term) {
        return new Snapshot(index, term, Generation.NONE, ("state " + index).getBytes(UTF_8));
    }

    private void writeSnapshot(long index, long term) throws IOException {
        log.snapshots().write(snapshot(index, term));
    }

    private String storedState() throws IOException {
        return new String(Objects.requireNonNull(log.readSnapshot()).state(), UTF_8);
    }

    /** Returns the entries as {@code index:term:command}. */
    private List<String> entries() {
        List<String> entries = new ArrayList<>();
        log.forEach((entry, i) -> entries.add(i + ":" + entry.term() + ":" + new String(entry.command(), UTF_8)));
        return entries;
    }

    @Test
    void stateSurvivesRestartAndTermNeverDecreases() throws IOException {
        MemberId member = log.member();
        log.currentTerm(7).currentTerm(3);
        append(1, "a", "b", "stale");
        log.deleteAllEntriesStartingFrom(3);
        append(2, "c");
        log.commitIndex(2);

        reopen();

        assertEquals(List.of("1:1:a", "2:1:b", "3:2:c"), entries());
        assertEquals(7, log.currentTerm());
        assertEquals(2, log.commitIndex());
        assertEquals(member, log.member());
    }

    @Test
    void appendInterruptedAtAnyByteIsDiscarded() throws IOException {
        Path file = directory.resolve(DurableLog.LOG_FILE);
        append(1, "a");
        int intact = (int) Files.size(file);
        append(1, "b", "c");
        byte[] complete = Files.readAllBytes(file);

        for (int length = intact; length < complete.length; length++) {
            byte[] torn = Arrays.copyOf(complete, length);
            // A file system may extend the file before it writes the data.
            Files.write(file, length % 2 == 0 ? torn : Arrays.copyOf(torn, complete.length));
            reopen();
            append(2, "d");
            reopen();
            assertEquals(List.of("1:1:a", "2:2:d"), entries(), "cut at " + length);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {DurableLog.LOG_FILE, DurableLog.MEMBER_FILE, SnapshotFile.NAME})
    void damageToAnyByteOfCommittedDataIsDetected(String name) throws IOException {
        append(1, "a", "b");
        log.commitIndex(1);
        writeSnapshot(1, 1);
        log.truncate(1);
        append(1, "c");
        log.commitIndex(3);
        Path file = directory.resolve(name);
        byte[] intact = Files.readAllBytes(file);

        for (int offset = 0; offset < intact.length; offset++) {
            byte[] damaged = intact.clone();
            damaged[offset] ^= 0x10;
            Files.write(file, damaged);
            assertReopenFails("corrupt Raft data: " + file);
        }
        Files.delete(file);
        assertReopenFails("corrupt Raft data: " + file + " is missing");
    }

    @Test
    void damageBeforeTheLastAppendIsDetectedWithoutCommitIndex() throws IOException {
        append(1, "a");
        Path file = directory.resolve(DurableLog.LOG_FILE);
        int endOfFirst = (int) Files.size(file);
        append(1, "b");
        byte[] bytes = Files.readAllBytes(file);
        bytes[endOfFirst - 1] ^= 1;
        Files.write(file, bytes);

        assertReopenFails("is damaged at offset");
    }

    @Test
    void tornCommitIndexFallsBackToTheSnapshot() throws IOException {
        append(1, "a", "b");
        log.commitIndex(2);
        writeSnapshot(1, 1);
        Files.write(directory.resolve(DurableLog.COMMIT_FILE), new byte[20]);

        reopen();

        assertEquals(1, log.commitIndex());
    }

    @Test
    void crashBetweenSnapshotAndCompactionKeepsOnlyLaterEntries() throws IOException {
        append(1, "a", "b", "c");
        writeSnapshot(2, 1);

        reopen();

        assertEquals(List.of("3:1:c"), entries());
        assertEquals(2, log.firstAppended());
        assertEquals(1, log.termAt(2));
    }

    @Test
    void crashDuringSnapshotInstallationDiscardsTheConflictingLog() throws IOException {
        append(1, "a", "b", "c");
        Path file = directory.resolve(DurableLog.LOG_FILE);
        byte[] oldLog = Files.readAllBytes(file);
        log.install(snapshot(2, 5));
        Files.write(file, oldLog);

        reopen();

        assertEquals(List.of(), entries());
        assertEquals(5, log.termAt(2));
        assertEquals("state 2", storedState());
    }

    @Test
    void slowLocalSnapshotDoesNotReplaceAnInstalledOne() throws IOException {
        log.install(snapshot(9, 2));

        writeSnapshot(4, 1);
        log.truncate(4);

        assertEquals("state 9", storedState());
    }

    @Test
    void commitIndexAtTheStartOfTheTermSurvivesLossOfTheCommitFile() throws IOException {
        append(1, "a", "b", "c");
        log.commitIndex(2).currentTerm(2).commitIndex(3);
        Files.delete(directory.resolve(DurableLog.COMMIT_FILE));

        reopen();

        assertEquals(2, log.commitIndex());
    }

    @Test
    void chunksContinueOnlyTheSameSnapshot() throws IOException {
        writeSnapshot(1, 1);
        SnapshotFile.Chunk first = log.snapshots().readChunk(0, 0, 20);
        SnapshotFile.Chunk rest = log.snapshots().readChunk(first.checksum(), 20, 1000);
        byte[] file = ByteBuffer.allocate(first.fileBytes())
                .put(first.bytes())
                .put(rest.bytes())
                .array();
        assertEquals(1, SnapshotFile.parse(file).orElseThrow().index());
        file[30] ^= 1;
        assertTrue(SnapshotFile.parse(file).isEmpty());

        writeSnapshot(2, 1);

        assertEquals(0, log.snapshots().readChunk(first.checksum(), 20, 1000).offset());
    }

    @Test
    void failedWriteIsReportedAndEndsAllWrites() throws IOException {
        Files.createDirectories(directory.resolve(DurableLog.MEMBER_FILE + ".new/obstacle"));

        assertThrows(UncheckedIOException.class, () -> log.currentTerm(1));

        assertEquals(1, failures.size());
        assertThrows(IllegalStateException.class, () -> append(1, "a"));
    }

    @Test
    void failedSnapshotLeavesTheLogUsable() throws IOException {
        Files.createDirectories(directory.resolve(SnapshotFile.NAME + ".new/obstacle"));
        append(1, "a");

        assertThrows(IOException.class, () -> writeSnapshot(1, 1));
        log.truncate(1);
        append(1, "b");

        assertEquals(List.of("1:1:a", "2:1:b"), entries());
        assertEquals(List.of(), failures);
    }

    @Test
    void committedEntriesCannotBeDeleted() {
        append(1, "a");
        log.commitIndex(1);

        assertThrows(UncheckedIOException.class, () -> log.deleteAllEntriesStartingFrom(1));
        assertEquals(List.of("1:1:a"), entries());
    }

    @Test
    void directoryHasOneOwnerAndOneProcess() {
        assertTrue(String.valueOf(assertThrows(IOException.class, () -> open("owner")))
                .contains("already in use"));
        release();
        assertTrue(String.valueOf(assertThrows(IOException.class, () -> open("other")))
                .contains("belongs to member owner of cluster test"));
    }
}
