package io.wgfabric.cli.support;

import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Finds a peer's data directory. By default, an unprivileged user's is {@code ~/.local/state/fabric}. */
public final class PeerDataDirectory {
    private PeerDataDirectory() {}

    /** Returns the directory of the node that this user's commands act on. */
    public static Path find(@Nullable Path explicit) {
        Path own = userDefault(explicit);
        return own != null && Files.exists(NodeDataFileName.IDENTITY.in(own))
                ? own
                : ApiClientOptions.resolveDataDir(explicit);
    }

    /** Like {@link #find}, but returns the subdirectory in which a manager keeps the files of its agent. */
    public static Path findAgent(@Nullable Path explicit) {
        Path directory = find(explicit);
        Path nested = directory.resolve(DataDirectory.NODE);
        return Files.exists(NodeDataFileName.IDENTITY.in(nested)) ? nested : directory;
    }

    /** Returns a writable directory for a new userspace node. It may not exist yet. */
    public static Path forUserspaceJoin(@Nullable Path explicit) throws IOException {
        Path directory = Objects.requireNonNullElse(userDefault(explicit), ApiClientOptions.resolveDataDir(explicit));
        requireWritable(directory);
        return directory;
    }

    /** Fails unless this user can write to the directory, or can create it. */
    public static void requireWritable(Path directory) throws IOException {
        if (!isWritable(directory)) {
            throw new IOException(
                    "cannot write to the data directory " + directory + "; choose another with --data or FABRIC_DATA");
        }
    }

    /** Returns null if a directory is configured, or this user can write to the system's. */
    private static @Nullable Path userDefault(@Nullable Path explicit) {
        Path system = ApiClientOptions.resolveDataDir(null);
        // On Windows, the system's directory is not an absolute path.
        if (explicit != null || System.getenv("FABRIC_DATA") != null || (system.isAbsolute() && isWritable(system))) {
            return null;
        }
        // Java ignores HOME, and a container's user may have no other home directory.
        Path home = Path.of(System.getenv().getOrDefault("HOME", ""));
        if (!home.isAbsolute()) {
            home = Path.of(System.getProperty("user.home"));
        }
        return home.isAbsolute() ? home.resolve(".local/state/fabric") : null;
    }

    private static boolean isWritable(Path directory) {
        Path parent = directory.toAbsolutePath().getParent();
        return (Files.exists(directory) || parent == null) ? Files.isWritable(directory) : isWritable(parent);
    }
}
