package io.wgfabric.protocol.internal.local;

import java.io.Closeable;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A name for a socket file that is short enough to bind or connect to. A longer path is reached through a symbolic link
 * in a private temporary directory, which exists until this object is closed.
 */
final class ShortSocketPath implements Closeable {
    /** Within the limit of every platform. The lowest is that of macOS, with 104 bytes including the terminator. */
    private static final int MAX_BYTES = 102;

    private final Path file;
    private @Nullable Path temporaryDirectory;

    ShortSocketPath(Path file) {
        this.file = file;
    }

    /** Returns the address of the socket. May be called only once. */
    UnixDomainSocketAddress createAddress() throws IOException {
        if (file.toString().getBytes(StandardCharsets.UTF_8).length <= MAX_BYTES) {
            return UnixDomainSocketAddress.of(file);
        }
        temporaryDirectory = Files.createTempDirectory("wgf");
        Path link = Files.createSymbolicLink(
                linkIn(temporaryDirectory), file.toAbsolutePath().getParent());
        return UnixDomainSocketAddress.of(link.resolve(file.getFileName()));
    }

    private static Path linkIn(Path directory) {
        return directory.resolve("node");
    }

    @Override
    public void close() throws IOException {
        if (temporaryDirectory != null) {
            Files.deleteIfExists(linkIn(temporaryDirectory));
            Files.delete(temporaryDirectory);
        }
    }
}
