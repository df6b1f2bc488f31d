package io.wgfabric.core.storage;

import io.wgfabric.core.codec.JsonRecordCodec;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;

/** The directory that holds a node's files. Only its owner can read it, and each write is atomic. */
public record NodeDataDirectory(Path path) {
    private static final Logger LOGGER = System.getLogger(NodeDataDirectory.class.getName());

    public void create() throws IOException {
        AtomicFiles.createDirectory(path);
    }

    public Path resolve(NodeFile file) {
        return file.in(path);
    }

    public boolean exists(NodeFile file) {
        return Files.exists(resolve(file));
    }

    /** Returns the files that contain private or pre-shared keys. Some of them may not exist. */
    public List<Path> secretFiles() {
        return Stream.of(NodeFile.WIREGUARD_KEYS, NodeFile.PRESHARED_KEYS, NodeFile.GATEWAY_KEYS, NodeFile.TLS_KEY)
                .map(this::resolve)
                .toList();
    }

    public byte[] readBytes(NodeFile file) throws IOException {
        return Files.readAllBytes(resolve(file));
    }

    public <T> T read(NodeFile file, Class<T> type) throws IOException {
        return decode(file, readBytes(file), type);
    }

    public <T> Optional<T> readIfExists(NodeFile file, Class<T> type) throws IOException {
        try {
            return Optional.of(read(file, type));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    <T> T decode(NodeFile file, byte[] bytes, Class<T> type) throws IOException {
        try {
            return JsonRecordCodec.read(bytes, type);
        } catch (JacksonException e) {
            throw corruptFile(file, e);
        }
    }

    public void writeBytes(NodeFile file, byte[] bytes) throws IOException {
        AtomicFiles.write(resolve(file), bytes);
    }

    public void write(NodeFile file, Object value) throws IOException {
        writeBytes(file, JsonRecordCodec.write(value));
    }

    public void delete(NodeFile file) throws IOException {
        Files.deleteIfExists(resolve(file));
    }

    /** Deletes all of the node's files and keeps the directory. */
    public void clear() throws IOException {
        for (NodeFile file : NodeFile.values()) {
            delete(file);
        }
    }

    /** Deletes all of the node's files. Also deletes the directory if it is then empty and not a mount point. */
    public void erase() throws IOException {
        clear();
        try (var remaining = Files.list(path)) {
            if (remaining.findAny().isPresent()) {
                return;
            }
        } catch (NoSuchFileException e) {
            return;
        }
        try {
            Files.delete(path);
        } catch (FileSystemException e) {
            LOGGER.log(Level.DEBUG, "Cannot delete the empty data directory: {0}", e.getMessage());
        }
    }

    public IOException corruptFile(NodeFile file, Exception cause) {
        return new IOException(
                resolve(file) + " is corrupt; restore it from a backup, or delete the data directory and join again",
                cause);
    }
}
