package io.wgfabric.raft.wal;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The storage interface for a member's data directory, with explicit crash semantics. Nothing is durable until it is
 * synced: contents and lengths by {@link File#force}, directory entries by {@link #sync}.
 *
 * <p>Accessing a missing file throws {@link java.nio.file.NoSuchFileException}. {@code toString()} returns the
 * location, for use in messages.
 */
public interface RaftFileSystem extends Closeable {

    /** A file that is open for writing. */
    interface File extends Closeable {

        /** Writes the buffer's remaining bytes at the current position and advances the position. */
        void write(ByteBuffer bytes) throws IOException;

        /** Writes like {@link #write} but does not advance the position, so the next write overwrites these bytes. */
        void writeTrailer(ByteBuffer bytes) throws IOException;

        /**
         * Flushes the file's contents and length to disk. If {@code metadata} is set, also flushes all other metadata.
         * Blocks until the data is durable. After a failure the on-disk state is unknown: Linux marks the pages as
         * clean, so a second call returns immediately.
         */
        void force(boolean metadata) throws IOException;
    }

    /** Returns the names of all files, sorted. */
    List<String> list() throws IOException;

    boolean exists(String name) throws IOException;

    long size(String name) throws IOException;

    long freeBytes() throws IOException;

    byte[] read(String name) throws IOException;

    /** Reads from a position until the buffer is full or the file ends. */
    void read(String name, long position, ByteBuffer buffer) throws IOException;

    File create(String name) throws IOException;

    /** Opens an existing file for writing at this position. */
    File open(String name, long position) throws IOException;

    /** Renames a file atomically, replacing the target if it exists. */
    void rename(String from, String to) throws IOException;

    void delete(String name) throws IOException;

    /** Blocks until all file creations, renames and deletions are durable. */
    void sync() throws IOException;
}
