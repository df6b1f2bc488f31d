package io.wgfabric.jgroups.wal;

import io.wgfabric.core.log.LogMetricsListener;
import io.wgfabric.jgroups.raft.SnapshotMeta;
import io.wgfabric.jgroups.raft.VoterConfiguration;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Snapshots, each in one file that carries index, term, configuration and checksums. A file under its final name is
 * complete (write, sync, rename, sync the directory). Only the newest stays, and one that is being sent. Thread-safe.
 */
public final class SnapshotFiles {
    private static final int MAGIC = 0x57_47_53_31; // "WGS1"
    static final String SUFFIX = ".snapshot";
    private static final int HEAD = 4 + 8 + 8 + 4 + 8 + 4;

    /**
     * A snapshot on disk.
     *
     * @param dataOffset the offset at which the state begins in the file
     * @param size the state's size in bytes
     * @param checksum CRC32C of the state
     */
    public record Stored(String file, SnapshotMeta meta, long dataOffset, long size, int checksum) {}

    private final Disk disk;
    private volatile LogMetricsListener meter = LogMetricsListener.NONE;
    private volatile @Nullable Stored newest;
    private volatile @Nullable Stored kept;
    /** The snapshot whose state was read as a whole and matched its checksum. */
    private volatile @Nullable Stored verified;

    SnapshotFiles(Disk disk) throws IOException {
        this.disk = disk;
        List<String> found = Durable.list(disk, SUFFIX);
        if (!found.isEmpty()) {
            newest = verify(found.get(found.size() - 1));
        }
    }

    private String path(String file) {
        return disk + "/" + file;
    }

    void measure(LogMetricsListener newMeter) {
        meter = newMeter;
    }

    public @Nullable Stored newest() {
        return newest;
    }

    /**
     * Keeps this snapshot beside newer ones until the next call, which may name null; it must be the newest at first.
     */
    public void keep(@Nullable SnapshotMeta meta) {
        kept = meta == null ? null : find(meta);
    }

    /** Returns this snapshot if it is the newest or the kept one; null otherwise. */
    public @Nullable Stored find(SnapshotMeta meta) {
        Stored last = newest;
        Stored other = kept;
        if (last != null && last.meta().equals(meta)) {
            return last;
        }
        return other != null && other.meta().equals(meta) ? other : null;
    }

    /**
     * Writes a snapshot and drops the older ones. Returns when it is on disk. An older one than the newest is ignored.
     *
     * @throws IOException if it cannot be written; the one before is still there, and a later attempt may succeed
     */
    public synchronized Stored write(SnapshotMeta meta, byte[] state) throws IOException {
        Stored last = newest;
        if (last != null && last.meta().index() >= meta.index()) {
            return last;
        }
        try {
            long free = disk.free();
            if (state.length > free / 2) { // or the log beside it would have no room while it is written
                throw new IOException(state.length + " bytes would take more than half of the " + free + " free ones");
            }
            return replace(meta, state);
        } catch (IOException e) {
            meter.snapshotFailed();
            throw new IOException(disk + ": " + e.getMessage(), e);
        }
    }

    /** Writes a snapshot, whatever the newest one and the free space are. */
    synchronized Stored replace(SnapshotMeta meta, byte[] state) throws IOException {
        long began = System.nanoTime();
        byte[] configuration = meta.configuration().encode();
        int checksum = Durable.crc(state, 0, state.length);
        ByteBuffer head = ByteBuffer.allocate(HEAD + configuration.length + 4);
        head.putInt(MAGIC).putLong(meta.index()).putLong(meta.term());
        head.putInt(configuration.length).putLong(state.length).putInt(checksum);
        head.put(configuration);
        head.putInt(Durable.crc(head.array(), 0, head.position()));
        String file = String.format(Locale.ROOT, "%020d%s", meta.index(), SUFFIX);
        Durable.replace(disk, file, head.flip(), ByteBuffer.wrap(state));
        Stored stored = new Stored(file, meta, head.capacity(), state.length, checksum);
        newest = stored;
        Stored sent = kept;
        for (String old : Durable.list(disk, SUFFIX)) {
            if (!old.equals(file) && (sent == null || !old.equals(sent.file()))) {
                drop(old);
            }
        }
        meter.snapshotWritten(System.nanoTime() - began);
        return stored;
    }

    private void drop(String old) {
        try {
            disk.delete(old);
        } catch (IOException e) {
            // it goes with the next one
        }
    }

    /** Reads the state of a snapshot, and checks it. */
    public byte[] read(Stored stored) throws IOException {
        byte[] state = new byte[Math.toIntExact(stored.size())];
        fill(stored, 0, ByteBuffer.wrap(state));
        if (stored.checksum() != Durable.crc(state, 0, state.length)) {
            throw new DamagedException(path(stored.file()) + ": the snapshot's state does not match its checksum");
        }
        verified = stored;
        return state;
    }

    /**
     * Reads a piece of the newest or the kept snapshot; null if it is neither. Before the first piece the whole is
     * checked.
     */
    public byte @Nullable [] piece(SnapshotMeta meta, long offset, int limit) throws IOException {
        Stored stored = find(meta);
        if (stored == null || offset > stored.size()) {
            return null;
        }
        byte[] piece = new byte[(int) Math.min(limit, stored.size() - offset)];
        try {
            if (offset == 0 && !stored.equals(verified)) {
                read(stored);
            }
            fill(stored, offset, ByteBuffer.wrap(piece));
        } catch (NoSuchFileException replaced) {
            return null;
        }
        return piece;
    }

    private void fill(Stored stored, long offset, ByteBuffer into) throws IOException {
        disk.read(stored.file(), stored.dataOffset() + offset, into);
        if (into.hasRemaining()) {
            throw new DamagedException(path(stored.file()) + ": the snapshot is too short");
        }
    }

    private Stored verify(String file) throws IOException {
        long fileSize = disk.size(file);
        ByteBuffer head = ByteBuffer.allocate((int) Math.min(fileSize, 1 << 16));
        disk.read(file, 0, head);
        head.flip();
        if (head.limit() < HEAD + 4 || head.getInt() != MAGIC) {
            throw new DamagedException(path(file) + ": this is no snapshot, or its beginning is damaged");
        }
        long index = head.getLong();
        long term = head.getLong();
        int length = head.getInt();
        long size = head.getLong();
        int checksum = head.getInt();
        int end = HEAD + length;
        if (length < 0 || end + 4 > head.limit() || head.getInt(end) != Durable.crc(head.array(), 0, end)) {
            throw new DamagedException(path(file) + ": the snapshot's description is damaged");
        }
        byte[] configuration = new byte[length];
        head.get(configuration);
        if (fileSize != end + 4 + size) {
            throw new DamagedException(path(file) + ": the snapshot has not the size that it should have");
        }
        SnapshotMeta meta = new SnapshotMeta(index, term, VoterConfiguration.decode(configuration));
        return new Stored(file, meta, end + 4L, size, checksum);
    }
}
