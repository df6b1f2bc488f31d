package io.wgfabric.protocol.internal.storage;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * An exclusive lock on a directory, across processes and within this one. The operating system releases it when the
 * process exits. Thread-safe.
 */
public final class DirectoryLock implements Closeable {
    /** The name of the empty file that is locked. Nothing else may open it. */
    public static final String FILE_NAME = "lock";

    /**
     * The locks of this process, by real path. A second attempt must fail before it opens the file, because closing any
     * descriptor of a file releases all of the process's locks on it (POSIX.1-2017, {@code fcntl}).
     */
    private static final Map<Path, DirectoryLock> HELD = new HashMap<>();

    private final Path file;
    private final FileChannel channel;

    private DirectoryLock(Path file, FileChannel channel) {
        this.file = file;
        this.channel = channel;
    }

    /**
     * Locks an existing directory without waiting.
     *
     * @return empty if this process or another one holds the lock
     * @throws IOException if the lock file cannot be created or locked
     */
    public static Optional<DirectoryLock> tryAcquire(Path directory) throws IOException {
        return tryLock(directory.toRealPath().resolve(FILE_NAME));
    }

    /**
     * Like {@link #tryAcquire(Path)}, but locks one of a node's own files. That file is deleted with the node, so a node that
     * joins next does not have to wait for the former one's process to exit.
     */
    public static Optional<DirectoryLock> tryAcquire(Path directory, NodeDataFileName file) throws IOException {
        return tryLock(file.in(directory.toRealPath()));
    }

    private static Optional<DirectoryLock> tryLock(Path file) throws IOException {
        synchronized (HELD) {
            if (HELD.containsKey(file)) {
                return Optional.empty();
            }
            FileChannel channel = FileChannel.open(
                    file,
                    Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS),
                    // Any user who can read the file could block the lock with a shared one.
                    AtomicFiles.permissions(file, AtomicFiles.OWNER_FILE));
            try {
                if (channel.tryLock() != null) {
                    HELD.put(file, new DirectoryLock(file, channel));
                }
            } finally {
                if (!HELD.containsKey(file)) {
                    channel.close();
                }
            }
            return Optional.ofNullable(HELD.get(file));
        }
    }

    /** Releases the lock. Later calls have no effect. */
    @Override
    public void close() throws IOException {
        synchronized (HELD) {
            HELD.remove(file, this);
            channel.close();
        }
    }
}
