package io.wgfabric.jgroups.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/** Utilities for crash-safe files: atomic replacement and checksums. */
final class DurableFiles {
    static final String TEMP_SUFFIX = ".tmp";

    private DurableFiles() {}

    /**
     * Replaces a file atomically: writes a temporary file, syncs it, renames it and syncs the directory, in that order.
     */
    static void replace(RaftDisk disk, String target, ByteBuffer... content) throws IOException {
        String temporary = target + TEMP_SUFFIX;
        if (disk.exists(temporary)) {
            disk.delete(temporary);
        }
        try (RaftDisk.File file = disk.create(temporary)) {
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
    static List<String> list(RaftDisk disk, String suffix) throws IOException {
        List<String> names = new ArrayList<>();
        for (String name : disk.list()) {
            if (name.endsWith(suffix)) {
                names.add(name);
            }
        }
        return names;
    }

    /** Returns the CRC32C of a range of the buffer, without changing its position. */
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
