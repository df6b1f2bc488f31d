package io.wgfabric.raft.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/** Utilities for crash-safe files: atomic replacement and checksums. */
final class DurableFiles {
    static final String TEMP_SUFFIX = ".tmp";

    private DurableFiles() {}

    /** Replaces a file atomically: writes and syncs a temporary file, renames it, and syncs the directory. */
    static void replace(RaftFileSystem disk, String target, ByteBuffer... content) throws IOException {
        String temporary = target + TEMP_SUFFIX;
        if (disk.exists(temporary)) {
            disk.delete(temporary);
        }
        try (RaftFileSystem.File file = disk.create(temporary)) {
            for (ByteBuffer buffer : content) {
                file.write(buffer);
            }
            file.force(true);
        } catch (IOException e) {
            try {
                disk.delete(temporary); // it may be large, and the disk may be full
            } catch (IOException deleteFailure) {
                e.addSuppressed(deleteFailure);
            }
            throw e;
        }
        disk.rename(temporary, target);
        disk.sync();
    }

    /** Returns the sorted names of the files with this suffix. */
    static List<String> list(RaftFileSystem disk, String suffix) throws IOException {
        return disk.list().stream()
                .filter(name -> name.endsWith(suffix))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    static int crc(ByteBuffer bytes, int offset, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate().clear().position(offset).limit(offset + length));
        return (int) crc.getValue();
    }

    static int crc(byte[] bytes, int offset, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset, length);
        return (int) crc.getValue();
    }
}
