package io.wgfabric.protocol.internal.storage;

import io.wgfabric.api.common.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps a node's files in memory. Its {@link #path} is a private temporary directory for what needs a file system, such
 * as sockets. Thread-safe.
 */
public final class InMemoryDataDirectory extends NodeDataDirectory {
    private record Content(Bytes bytes, Instant modifiedAt) {}

    private final Map<NodeDataFileName, Content> files = new ConcurrentHashMap<>();

    public InMemoryDataDirectory() throws IOException {
        super(createTemporaryDirectory());
    }

    private static Path createTemporaryDirectory() throws IOException {
        try {
            Path directory = Files.createTempDirectory("wgf-");
            AtomicFiles.restrictAclToOwner(directory);
            return directory;
        } catch (IOException e) {
            throw new IOException(
                    "cannot create a temporary directory (" + e + "); set java.io.tmpdir to a writable directory", e);
        }
    }

    @Override
    public boolean exists(NodeDataFileName file) {
        return files.containsKey(file);
    }

    @Override
    public Instant modifiedAt(NodeDataFileName file) throws IOException {
        return content(file).modifiedAt();
    }

    @Override
    public byte[] readBytes(NodeDataFileName file) throws IOException {
        return content(file).bytes().toArray();
    }

    private Content content(NodeDataFileName file) throws NoSuchFileException {
        Content content = files.get(file);
        if (content == null) {
            throw new NoSuchFileException(file + " (in memory)");
        }
        return content;
    }

    @Override
    public synchronized void writeBytes(NodeDataFileName file, byte[] bytes) {
        files.put(file, new Content(Bytes.of(bytes), Instant.now()));
    }

    @Override
    public synchronized void replaceTail(NodeDataFileName file, long offset, byte[] tail) throws IOException {
        byte[] bytes = Arrays.copyOf(readBytes(file), Math.toIntExact(offset + tail.length));
        System.arraycopy(tail, 0, bytes, bytes.length - tail.length, tail.length);
        writeBytes(file, bytes);
    }

    @Override
    public synchronized void delete(NodeDataFileName file) {
        files.remove(file);
    }

    /** Forgets the node's files, and deletes the temporary directory with all that it contains. */
    public void discard() throws IOException {
        clear();
        AtomicFiles.deleteRecursively(path());
    }
}
