package io.wgfabric.protocol.internal.local;

import io.wgfabric.protocol.internal.local.LocalApiConnection.FrameType;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.StandardProtocolFamily;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;

/**
 * Serves the local API on a Unix socket in a node's data directory. The manager, the agent and the CLI each register
 * their {@linkplain LocalApiMethod methods} with the node's one server. Thread-safe.
 *
 * <p>Only root and the node's own user are served, who can read the node's keys anyway. Any other user is disconnected
 * before a byte is read or a thread is started, so a wrong file mode exposes nothing.
 */
public final class LocalApiServer implements AutoCloseable {
    private static final Logger LOGGER = System.getLogger(LocalApiServer.class.getName());
    private static final int MAX_CONNECTIONS = 32;
    private static final String ROOT_UID = "0";
    private static final Duration ACCEPT_RETRY_DELAY = Duration.ofMillis(100);

    /** How long a client may take to send its request. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

    /** The maximum duration of a request. It keeps a command from waiting at a prompt forever. */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofMinutes(10);

    /** Implements a method. Each request has its own thread. */
    public interface Handler {
        /** Returns the result, or empty to decline the request. The client receives the message of an exception. */
        Optional<String> handle(String argument, LocalApiConnection connection) throws IOException;
    }

    private final Path socketFile;
    private final Map<String, Handler> handlers = new ConcurrentHashMap<>();
    private final Semaphore permits = new Semaphore(MAX_CONNECTIONS);
    private @Nullable ServerSocketChannel listener;

    /** Creates a server that does not listen yet. */
    public LocalApiServer(Path socketFile) {
        this.socketFile = socketFile;
    }

    /** Serves a method from now on. */
    public void register(LocalApiMethod method, Handler handler) {
        handlers.put(method.name(), handler);
    }

    /** Starts listening. A failure is only logged, because the node passes traffic without its local API. */
    public synchronized void start() {
        try (var path = new ShortSocketPath(socketFile)) {
            ServerSocketChannel channel = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
            listener = channel;
            Files.deleteIfExists(socketFile);
            channel.bind(path.createAddress());
            Set<UserPrincipal> users = restrictAccess();
            startDaemon(() -> acceptLoop(channel, users));
        } catch (IOException | UnsupportedOperationException e) {
            LOGGER.log(
                    Level.WARNING,
                    "Cannot listen on {0}, so local commands will treat this node as stopped; choose another data directory: {1}",
                    socketFile,
                    e.getMessage());
            close();
        }
    }

    /** Windows reports no peer credentials. There, the access control list of the directory keeps other users out. */
    private boolean hasPeerCredentials() {
        return socketFile.getFileSystem().supportedFileAttributeViews().contains("posix");
    }

    /** Makes the socket private, and returns the users to serve. */
    private Set<UserPrincipal> restrictAccess() throws IOException {
        if (!hasPeerCredentials()) {
            return Set.of();
        }
        Files.setPosixFilePermissions(socketFile, PosixFilePermissions.fromString("rw-------"));
        UserPrincipal root =
                socketFile.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(ROOT_UID);
        return Set.copyOf(List.of(root, Files.getOwner(socketFile, LinkOption.NOFOLLOW_LINKS)));
    }

    private static void startDaemon(Runnable task) {
        Thread.ofPlatform().daemon().name("fabric-local-api").start(task);
    }

    private void acceptLoop(ServerSocketChannel channel, Set<UserPrincipal> users) {
        while (true) {
            try {
                SocketChannel client = channel.accept();
                if (isAllowed(client, users)) {
                    permits.acquireUninterruptibly();
                    startDaemon(() -> serve(client));
                } else {
                    client.close();
                }
            } catch (ClosedChannelException e) {
                return;
            } catch (IOException e) {
                // The process may have run out of file descriptors.
                LockSupport.parkNanos(ACCEPT_RETRY_DELAY.toNanos());
            }
        }
    }

    private boolean isAllowed(SocketChannel client, Set<UserPrincipal> users) {
        try {
            return !hasPeerCredentials()
                    || users.contains(
                            client.getOption(ExtendedSocketOptions.SO_PEERCRED).user());
        } catch (IOException | UnsupportedOperationException e) {
            return false;
        }
    }

    private void serve(SocketChannel client) {
        try (var connection = new LocalApiConnection(client, LocalApiConnection.MAX_REQUEST_BYTES)) {
            connection.closeAfter(REQUEST_TIMEOUT);
            String request = connection.receive().require(FrameType.REQUEST);
            connection.closeAfter(RESPONSE_TIMEOUT);
            respond(request, connection);
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "Cannot serve a client of the local API: {0}", e.toString());
        } finally {
            permits.release();
        }
    }

    private void respond(String request, LocalApiConnection connection) throws IOException {
        String[] fields = request.split(LocalApiConnection.SEPARATOR, 2);
        Handler handler = fields.length == 2 ? handlers.get(fields[0]) : null;
        try {
            Optional<String> result = handler == null ? Optional.empty() : handler.handle(fields[1], connection);
            connection.send(result.isPresent() ? FrameType.RESULT : FrameType.DECLINED, result.orElse(""));
        } catch (IOException | RuntimeException e) {
            LOGGER.log(Level.DEBUG, "The local API method " + fields[0] + " failed", e);
            connection.send(FrameType.ERROR, Objects.requireNonNullElse(e.getMessage(), e.toString()));
        }
    }

    /** Stops listening and deletes the socket file. Requests in progress continue. Idempotent. */
    @Override
    public synchronized void close() {
        try {
            if (listener != null && listener.isOpen()) {
                listener.close();
                Files.deleteIfExists(socketFile);
            }
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "Cannot delete {0}: {1}", socketFile, e.getMessage());
        }
    }
}
