package io.wgfabric.manager.internal.storage;

import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import jdk.net.ExtendedSocketOptions;

/**
 * Supplies the key of a running manager's encrypted files to local commands, so that they need no passphrase. It
 * listens on a Unix socket and serves only root and the manager's own user, who control the process anyway.
 */
public final class FileKeyServer implements AutoCloseable {
    private static final Logger LOGGER = System.getLogger(FileKeyServer.class.getName());
    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    private final ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    private final Path socketFile;

    private FileKeyServer(Path socketFile) throws IOException {
        this.socketFile = socketFile;
    }

    /** Starts the server. If the socket cannot be created, it logs a warning, because the manager works without it. */
    public static FileKeyServer start(DataDirectory directory, SealingKeyFile keyFile) throws IOException {
        Path socketFile = NodeDataFileName.KEY_SOCKET.in(DataDirectory.nodeDirectory(directory.root()));
        FileKeyServer server = new FileKeyServer(socketFile);
        try {
            server.listen(keyFile.fileKey());
        } catch (IOException e) {
            LOGGER.log(
                    Level.WARNING,
                    "Cannot listen on {0}: {1}; local commands need --context",
                    socketFile,
                    e.getMessage());
            server.close();
        }
        return server;
    }

    private void listen(byte[] key) throws IOException {
        Files.deleteIfExists(socketFile);
        listener.bind(UnixDomainSocketAddress.of(socketFile));
        Files.setPosixFilePermissions(socketFile, PosixFilePermissions.fromString("rw-------"));
        UserPrincipal owner = Files.getOwner(socketFile);
        Thread thread = new Thread(() -> serve(owner, key), "fabric-file-key");
        thread.setDaemon(true);
        thread.start();
    }

    private void serve(UserPrincipal owner, byte[] key) {
        while (listener.isOpen()) {
            try (SocketChannel client = listener.accept()) {
                UserPrincipal user =
                        client.getOption(ExtendedSocketOptions.SO_PEERCRED).user();
                if (user.equals(owner) || user.getName().equals("root")) {
                    client.write(ByteBuffer.wrap(key));
                }
            } catch (IOException e) {
                LOGGER.log(Level.DEBUG, "Cannot serve a client of {0}: {1}", socketFile, e.toString());
                LockSupport.parkNanos(RETRY_DELAY.toNanos());
            }
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        Files.deleteIfExists(socketFile);
    }
}
