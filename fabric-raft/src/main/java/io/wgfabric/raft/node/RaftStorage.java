package io.wgfabric.raft.node;

import io.wgfabric.core.log.RaftLogMetricsListener;
import io.wgfabric.raft.wal.SnapshotStore;
import io.wgfabric.raft.wal.WriteAheadLog;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Opens and closes a member's write-ahead log. Its metrics may be accessed at any time, from any thread. */
final class RaftStorage {
    private static final System.Logger LOG = System.getLogger(RaftStorage.class.getName());

    private final String cluster;
    private final String self;
    private final Path directory;
    private volatile RaftLogMetricsListener meter = RaftLogMetricsListener.NONE;
    private volatile @Nullable WriteAheadLog wal;

    RaftStorage(String cluster, String self, Path directory) {
        this.cluster = cluster;
        this.self = self;
        this.directory = directory;
    }

    WriteAheadLog open() throws IOException {
        WriteAheadLog storage = WriteAheadLog.open(directory, WriteAheadLog.owner(cluster, self));
        wal = storage;
        storage.setMeter(meter);
        return storage;
    }

    @Nullable WriteAheadLog current() {
        return wal;
    }

    void setMeter(RaftLogMetricsListener newMeter) {
        meter = newMeter;
        WriteAheadLog storage = wal;
        if (storage != null) {
            storage.setMeter(newMeter);
        }
    }

    long snapshotBytes() {
        WriteAheadLog storage = wal;
        SnapshotStore.StoredSnapshot latest =
                storage == null ? null : storage.snapshots().latest();
        return latest == null ? 0 : latest.size();
    }

    void close() {
        WriteAheadLog storage = wal;
        wal = null;
        if (storage != null) {
            try {
                storage.close();
            } catch (IOException e) {
                LOG.log(System.Logger.Level.WARNING, "Failed to close the Raft log of member " + self, e);
            }
        }
    }
}
