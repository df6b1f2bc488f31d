package io.wgfabric.raft.wal;

import io.wgfabric.core.log.RaftLogMetricsListener;
import io.wgfabric.raft.consensus.SnapshotMeta;
import io.wgfabric.raft.consensus.VoterConfiguration;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Stores Raft snapshots on disk, one per file, with index, term, configuration and checksums. A file under its final
 * name is always complete (write, sync, rename, sync the directory). Only the latest snapshot and the one being sent
 * are retained. Thread-safe.
 */
public final class SnapshotStore {
    private static final int MAGIC = 0x57_47_53_31; // "WGS1"
    static final String SUFFIX = ".snapshot";
    private static final int HEADER_BYTES = 4 + 8 + 8 + 4 + 8 + 4;

    /** The metadata of a snapshot file. It gives the offset, size in bytes and CRC32C checksum of the stored state. */
    public record StoredSnapshot(String file, SnapshotMeta meta, long dataOffset, long size, int checksum) {}

    private final RaftFileSystem disk;
    private volatile RaftLogMetricsListener meter = RaftLogMetricsListener.NONE;
    private volatile @Nullable StoredSnapshot latest;
    private volatile @Nullable StoredSnapshot pinned;
    /** The last snapshot that was read in full and matched its checksum. */
    private volatile @Nullable StoredSnapshot verified;

    SnapshotStore(RaftFileSystem disk) throws IOException {
        this.disk = disk;
        List<String> files = DurableFiles.list(disk, SUFFIX);
        if (!files.isEmpty()) {
            latest = readHeader(files.get(files.size() - 1));
        }
    }

    private String path(String file) {
        return disk + "/" + file;
    }

    void setMeter(RaftLogMetricsListener newMeter) {
        meter = newMeter;
    }

    public @Nullable StoredSnapshot latest() {
        return latest;
    }

    /**
     * Protects a snapshot from deletion until the next call. It must be the latest or the pinned snapshot; any other
     * value, or null, releases the pin.
     */
    public void pin(@Nullable SnapshotMeta meta) {
        pinned = meta == null ? null : find(meta);
    }

    /** Returns the snapshot with this metadata if it is still stored, or null. */
    public @Nullable StoredSnapshot find(SnapshotMeta meta) {
        StoredSnapshot current = latest;
        StoredSnapshot pinnedSnapshot = pinned;
        if (current != null && current.meta().equals(meta)) {
            return current;
        }
        return pinnedSnapshot != null && pinnedSnapshot.meta().equals(meta) ? pinnedSnapshot : null;
    }

    /**
     * Durably writes a snapshot and deletes older ones. Does nothing unless the snapshot is newer than the latest.
     *
     * @throws IOException if the write fails; the previous snapshot remains, and a retry may succeed
     */
    public synchronized StoredSnapshot write(SnapshotMeta meta, byte[] state) throws IOException {
        StoredSnapshot current = latest;
        if (current != null && current.meta().index() >= meta.index()) {
            return current;
        }
        try {
            long free = disk.freeBytes();
            if (state.length > free / 2) { // leave room for the log to grow during the write
                throw new IOException("not enough disk space for a snapshot: " + 2L * state.length
                        + " bytes are required, but only " + free + " are free");
            }
            return replace(meta, state);
        } catch (IOException e) {
            meter.snapshotFailed();
            throw new IOException(disk + ": " + e.getMessage(), e);
        }
    }

    /** Writes a snapshot to disk unconditionally. Neither its log index nor the free disk space is checked. */
    synchronized StoredSnapshot replace(SnapshotMeta meta, byte[] state) throws IOException {
        long startNanos = System.nanoTime();
        byte[] configuration = meta.configuration().encode();
        int checksum = DurableFiles.crc(state, 0, state.length);
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES + configuration.length + 4);
        header.putInt(MAGIC).putLong(meta.index()).putLong(meta.term());
        header.putInt(configuration.length).putLong(state.length).putInt(checksum);
        header.put(configuration);
        header.putInt(DurableFiles.crc(header.array(), 0, header.position()));
        String file = String.format(Locale.ROOT, "%020d%s", meta.index(), SUFFIX);
        DurableFiles.replace(disk, file, header.flip(), ByteBuffer.wrap(state));
        StoredSnapshot stored = new StoredSnapshot(file, meta, header.capacity(), state.length, checksum);
        latest = stored;
        StoredSnapshot pinnedSnapshot = pinned;
        for (String name : DurableFiles.list(disk, SUFFIX)) {
            if (!name.equals(file) && (pinnedSnapshot == null || !name.equals(pinnedSnapshot.file()))) {
                deleteQuietly(name);
            }
        }
        meter.snapshotWritten(System.nanoTime() - startNanos);
        return stored;
    }

    private void deleteQuietly(String name) {
        try {
            disk.delete(name);
        } catch (IOException e) {
            // the next snapshot retries the deletion
        }
    }

    /** Reads a snapshot's contents. Also verifies the checksum. */
    public byte[] read(StoredSnapshot stored) throws IOException {
        byte[] state = new byte[Math.toIntExact(stored.size())];
        readFully(stored, 0, ByteBuffer.wrap(state));
        if (stored.checksum() != DurableFiles.crc(state, 0, state.length)) {
            throw new CorruptDataException(path(stored.file()) + ": snapshot checksum mismatch");
        }
        verified = stored;
        return state;
    }

    /**
     * Reads a chunk of a snapshot. Returns null if the snapshot is neither the latest nor kept by {@link #pin}. The
     * whole snapshot is verified before its first chunk is returned.
     */
    public byte @Nullable [] readChunk(SnapshotMeta meta, long offset, int maxBytes) throws IOException {
        StoredSnapshot stored = find(meta);
        if (stored == null || offset > stored.size()) {
            return null;
        }
        byte[] chunk = new byte[(int) Math.min(maxBytes, stored.size() - offset)];
        try {
            if (offset == 0 && !stored.equals(verified)) {
                read(stored);
            }
            readFully(stored, offset, ByteBuffer.wrap(chunk));
        } catch (NoSuchFileException e) {
            return null;
        }
        return chunk;
    }

    private void readFully(StoredSnapshot stored, long offset, ByteBuffer buffer) throws IOException {
        disk.read(stored.file(), stored.dataOffset() + offset, buffer);
        if (buffer.hasRemaining()) {
            throw new CorruptDataException(path(stored.file()) + ": snapshot is truncated");
        }
    }

    private StoredSnapshot readHeader(String file) throws IOException {
        long fileSize = disk.size(file);
        ByteBuffer header = ByteBuffer.allocate((int) Math.min(fileSize, 1 << 16));
        disk.read(file, 0, header);
        header.flip();
        if (header.limit() < HEADER_BYTES + 4 || header.getInt() != MAGIC) {
            throw new CorruptDataException(path(file) + ": not a snapshot file, or its header is corrupt");
        }
        long index = header.getLong();
        long term = header.getLong();
        int length = header.getInt();
        long size = header.getLong();
        int checksum = header.getInt();
        int end = HEADER_BYTES + length;
        if (length < 0 || end + 4 > header.limit() || header.getInt(end) != DurableFiles.crc(header.array(), 0, end)) {
            throw new CorruptDataException(path(file) + ": snapshot header is corrupt");
        }
        byte[] configuration = new byte[length];
        header.get(configuration);
        if (fileSize != end + 4 + size) {
            throw new CorruptDataException(path(file) + ": snapshot file size does not match its header");
        }
        SnapshotMeta meta = new SnapshotMeta(index, term, VoterConfiguration.decode(configuration));
        return new StoredSnapshot(file, meta, end + 4L, size, checksum);
    }
}
