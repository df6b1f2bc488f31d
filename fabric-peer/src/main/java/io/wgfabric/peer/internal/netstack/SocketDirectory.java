package io.wgfabric.peer.internal.netstack;

import io.wgfabric.protocol.internal.storage.AtomicFiles;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;

/** A directory for one Unix socket. Only this user can enter it, so no other user can connect to the socket. */
public record SocketDirectory(Path path) {
    private static final Logger LOGGER = System.getLogger(SocketDirectory.class.getName());
    private static final String PREFIX = "netstack-";

    /** Leaves room for the socket's own name in the 104 bytes that macOS allows for its path. */
    private static final int MAX_PARENT_BYTES = 64;

    /** Creates one in the data directory, or in the temporary directory if the path would be too long. */
    static SocketDirectory create(Path dataDirectory) throws IOException {
        Path parent = DirectoryOwnershipCheck.require(dataDirectory);
        if (parent.toString().getBytes(StandardCharsets.UTF_8).length > MAX_PARENT_BYTES) {
            parent = DirectoryOwnershipCheck.require(Path.of(System.getProperty("java.io.tmpdir")));
        }
        Path directory = Files.createTempDirectory(parent, PREFIX);
        AtomicFiles.restrictAclToOwner(directory);
        return new SocketDirectory(directory);
    }

    /** Deletes those that a crash has left. The caller must hold the lock on the data directory. */
    static void deleteStale(Path dataDirectory) throws IOException {
        try (var stale = Files.newDirectoryStream(DirectoryOwnershipCheck.require(dataDirectory), PREFIX + "[0-9]*")) {
            for (Path directory : stale) {
                if (Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
                    new SocketDirectory(directory).delete();
                }
            }
        }
    }

    public boolean isDeleted() {
        return Files.notExists(path);
    }

    /** Returns whether this directory exists, but has no socket under any name. */
    public boolean isEmpty() throws IOException {
        try (var files = Files.newDirectoryStream(path)) {
            return !files.iterator().hasNext();
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    /** Creates this directory again. Fails if it exists, because another user may have created it in the meantime. */
    public void recreate() throws IOException {
        Path parent = DirectoryOwnershipCheck.require(Objects.requireNonNull(path.getParent()));
        Path created = Files.createTempDirectory(parent, PREFIX);
        AtomicFiles.restrictAclToOwner(created);
        Files.move(created, path);
    }

    public Path socket() {
        return path.resolve("socket");
    }

    public void delete() {
        try {
            try (var files = Files.newDirectoryStream(path)) {
                for (Path file : files) {
                    Files.deleteIfExists(file);
                }
            }
            Files.delete(path);
        } catch (NoSuchFileException e) {
            // The helper has deleted it.
        } catch (IOException e) {
            LOGGER.log(Level.WARNING, "Cannot delete {0}: {1}", path, e.toString());
        }
    }
}
