package io.wgfabric.protocol.internal.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclEntryFlag;
import java.nio.file.attribute.AclEntryPermission;
import java.nio.file.attribute.AclEntryType;
import java.nio.file.attribute.AclFileAttributeView;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes files atomically by writing a temporary file, syncing it, renaming it and syncing the directory. Files are
 * readable only by their owner, except those written by {@link #writePublic}. On Windows, they inherit the
 * directory's access control list.
 */
public final class AtomicFiles {
    private static final Set<PosixFilePermission> OWNER_DIRECTORY = PosixFilePermissions.fromString("rwx------");
    static final Set<PosixFilePermission> OWNER_FILE = PosixFilePermissions.fromString("rw-------");
    private static final Set<PosixFilePermission> PUBLIC_FILE = PosixFilePermissions.fromString("rw-r--r--");

    private static final String UID = "unix:uid";
    private static final int ROOT_UID = 0;

    /** The JDK copies each write into a native buffer, which the thread then keeps. */
    private static final int MAX_WRITE_BYTES = 1 << 18;

    private AtomicFiles() {}

    /** Creates a directory and its parents with mode 0700. Leaves an existing directory unchanged. */
    public static void createDirectory(Path directory) throws IOException {
        try {
            if (!Files.isDirectory(directory)) {
                Files.createDirectories(directory, permissions(directory, OWNER_DIRECTORY));
                restrictAclToOwner(directory);
            }
        } catch (IOException e) {
            throw withHint(directory, e);
        }
    }

    /** Does for a directory on Windows what mode 0700 does elsewhere. */
    public static void restrictAclToOwner(Path directory) throws IOException {
        AclFileAttributeView acl = Files.getFileAttributeView(directory, AclFileAttributeView.class);
        if (acl != null) {
            acl.setAcl(List.of(AclEntry.newBuilder()
                    .setType(AclEntryType.ALLOW)
                    .setPrincipal(acl.getOwner())
                    .setPermissions(AclEntryPermission.values())
                    .setFlags(AclEntryFlag.FILE_INHERIT, AclEntryFlag.DIRECTORY_INHERIT)
                    .build()));
        }
    }

    /** Atomically writes the bytes to the file with mode 0600. */
    public static void write(Path file, byte[] bytes) throws IOException {
        write(file, bytes, null);
    }

    /**
     * Like {@link #write(Path, byte[])}. If root writes the file, it gets the owner of {@code ownerSource}, if that
     * exists. A node that runs as another user can then read what a command has changed.
     */
    public static void write(Path file, byte[] bytes, @Nullable Path ownerSource) throws IOException {
        Path tempFile = tempFile(file);
        try {
            Files.deleteIfExists(tempFile);
            Set<StandardOpenOption> options = EnumSet.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
            try (var channel = FileChannel.open(tempFile, options, permissions(file, OWNER_FILE))) {
                for (int offset = 0; offset < bytes.length; ) {
                    offset += channel.write(
                            ByteBuffer.wrap(bytes, offset, Math.min(MAX_WRITE_BYTES, bytes.length - offset)));
                }
                if (ownerSource != null && isPosix(file)) {
                    copyOwner(ownerSource, tempFile);
                }
                channel.force(true);
            }
            Files.move(tempFile, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            Path directory = file.toAbsolutePath().getParent();
            // Windows cannot open a directory.
            if (directory != null && isPosix(file)) {
                try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
                    channel.force(true);
                }
            }
        } catch (IOException e) {
            IOException failure = withHint(file, e);
            try {
                Files.deleteIfExists(tempFile);
            } catch (IOException cleanupFailure) {
                failure.addSuppressed(cleanupFailure);
            }
            throw failure;
        }
    }

    /** Follows no links, because the other user controls the directory. */
    private static void copyOwner(Path source, Path file) throws IOException {
        if (Files.getAttribute(file, UID, LinkOption.NOFOLLOW_LINKS).equals(ROOT_UID) && Files.exists(source)) {
            Object owner = Files.getAttribute(source, UID, LinkOption.NOFOLLOW_LINKS);
            if (!owner.equals(ROOT_UID)) {
                Files.setAttribute(file, UID, owner, LinkOption.NOFOLLOW_LINKS);
            }
        }
    }

    /** Atomically writes a world-readable file (mode 0644). Does not sync, so use it only for often rewritten files. */
    public static void writePublic(Path file, String text) throws IOException {
        Path tempFile = tempFile(file);
        try {
            Files.deleteIfExists(tempFile);
            Files.writeString(tempFile, text, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
            if (isPosix(file)) {
                // Override the umask. Do not follow links, in case the file was replaced with a symlink.
                Files.getFileAttributeView(tempFile, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS)
                        .setPermissions(PUBLIC_FILE);
            }
            Files.move(tempFile, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            Files.deleteIfExists(tempFile);
            throw e;
        }
    }

    static FileAttribute<?>[] permissions(Path path, Set<PosixFilePermission> mode) {
        return isPosix(path)
                ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(mode)}
                : new FileAttribute<?>[0];
    }

    private static boolean isPosix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }

    static Path tempFile(Path file) {
        return file.resolveSibling(file.getFileName() + ".new");
    }

    /** Wraps the exception with a one-line message that names the file and suggests a fix. */
    private static IOException withHint(Path path, IOException e) {
        if (e instanceof AccessDeniedException) {
            return new IOException(
                    "cannot write " + path + ": permission denied; run this command as the user who"
                            + " owns the data directory, or choose another directory with --data",
                    e);
        }
        String reason = FileErrors.reason(e);
        String hint = reason.contains("No space") || reason.contains("quota") ? "free up disk space" : "fix the error";
        return new IOException(
                "cannot write " + path + ": " + reason + "; " + hint + ", or use --data to choose another directory",
                e);
    }

    /** Deletes a directory, if it exists, with all that it contains. Does not follow symbolic links. */
    public static void deleteRecursively(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.deleteIfExists(file);
                }
            }
        }
    }
}
