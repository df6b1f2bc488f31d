package io.wgfabric.jgroups.internal.storage;

import io.wgfabric.protocol.internal.storage.AtomicFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The file with a member's latest snapshot. It is replaced atomically, and never by an earlier snapshot. Thread-safe. */
public final class SnapshotFile {
    public static final String NAME = "state.snapshot";

    /**
     * A part of a snapshot file, as it is sent to another member.
     *
     * @param checksum identifies the file, so that parts of different snapshots are not combined
     * @param fileBytes the size of the whole file
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Chunk(int checksum, int fileBytes, int offset, byte[] bytes) {}

    private final Path file;
    private volatile long index;
    private volatile long bytes;
    private boolean closed;

    SnapshotFile(Path directory) {
        file = directory.resolve(NAME);
    }

    /** Returns the index of the stored snapshot, or 0 if there is none. Valid after the first {@link #read}. */
    long index() {
        return index;
    }

    /** Returns the size of the file, or 0 if there is none. */
    public long bytes() {
        return bytes;
    }

    synchronized @Nullable Snapshot read() throws IOException {
        if (!Files.exists(file)) {
            return null;
        }
        byte[] content = Frames.readFile(file);
        Snapshot snapshot = Snapshot.decode(Frames.firstPayload(file, content));
        index = snapshot.index();
        bytes = content.length;
        return snapshot;
    }

    /** Stores a snapshot, unless a later one is stored already. */
    public synchronized void write(Snapshot snapshot) throws IOException {
        if (closed) {
            throw new IOException("the Raft log is closed");
        }
        if (snapshot.index() < Math.max(1, index)) {
            return;
        }
        byte[] content = snapshot.encode();
        // A snapshot that filled the disk would make the next append fail, which halts the member.
        long free = file.toFile().getAbsoluteFile().getParentFile().getUsableSpace();
        if (content.length > free / 2) {
            throw new IOException("not enough disk space for " + file + ": " + 2L * content.length
                    + " bytes are required, but only " + free + " are free");
        }
        AtomicFiles.write(file, content);
        index = snapshot.index();
        bytes = content.length;
    }

    /**
     * Returns a part of the file. It starts at the offset if the file has this checksum, and at 0 otherwise.
     *
     * @throws IOException if the file cannot be read, or is found to be damaged before its first part is returned
     */
    public Chunk readChunk(int checksum, int offset, int maxBytes) throws IOException {
        try (var in = new RandomAccessFile(file.toFile(), "r")) {
            int fileBytes = Math.toIntExact(in.length());
            in.seek(Frames.HEADER_BYTES - Integer.BYTES);
            int actualChecksum = in.readInt();
            int start = actualChecksum == checksum && offset >= 0 && offset < fileBytes ? offset : 0;
            if (start == 0) {
                var unused = Frames.firstPayload(file, Frames.readFile(file));
            }
            byte[] part = new byte[Math.min(maxBytes, fileBytes - start)];
            in.seek(start);
            in.readFully(part);
            return new Chunk(actualChecksum, fileBytes, start, part);
        }
    }

    /** Parses the concatenated chunks of another member's file. Returns empty if they are damaged. */
    public static Optional<Snapshot> parse(byte[] content) {
        ByteBuffer payload = Frames.payloadAt(content, 0);
        return Optional.ofNullable(payload).map(Snapshot::decode);
    }

    /** Waits for a write in progress, and refuses later ones. */
    synchronized void close() {
        closed = true;
    }
}
