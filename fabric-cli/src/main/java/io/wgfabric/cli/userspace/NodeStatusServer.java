package io.wgfabric.cli.userspace;

import io.wgfabric.agent.internal.LocalNodeStatus;
import io.wgfabric.agent.internal.host.TunnelView;
import io.wgfabric.api.net.Address;
import io.wgfabric.cli.output.ErrorMessageFormatter;
import io.wgfabric.peer.internal.node.UserspaceNode;
import io.wgfabric.protocol.internal.codec.JsonRecordCodec;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Answers local commands about a userspace node, whose tunnel no other process can inspect. Each connection to its Unix
 * socket carries one query and one response in JSON. Only the node's user and root can connect.
 */
final class NodeStatusServer implements Closeable {
    private static final Logger LOGGER = System.getLogger(NodeStatusServer.class.getName());
    private static final int MAX_CONCURRENT_QUERIES = 16;
    private static final int MAX_MESSAGE_BYTES = 16 << 20;

    /** Longer than a probe of all peers. */
    private static final long TIMEOUT_SECONDS = 90;

    enum Operation {
        LISTEN_PORT,
        STATUS,
        PROBE,
        PING,
        RELOAD
    }

    /** @param ping the target of {@link Operation#PING} */
    record Query(Operation operation, @Nullable Address ping) {}

    record Response(
            int listenPort,
            @Nullable LocalNodeStatus status,
            boolean pingAnswered,
            @Nullable String error) {}

    private final LocalNodeStore store;
    private final UserspaceNode node;
    private final Path file;
    private final ServerSocketChannel listener;
    private final Semaphore permits = new Semaphore(MAX_CONCURRENT_QUERIES);

    private NodeStatusServer(LocalNodeStore store, UserspaceNode node) throws IOException {
        this.store = store;
        this.node = node;
        file = NodeDataFileName.STATUS_SOCKET.in(store.directory());
        listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    }

    static NodeStatusServer start(LocalNodeStore store, UserspaceNode node) throws IOException {
        var server = new NodeStatusServer(store, node);
        try {
            server.bind();
        } catch (IOException e) {
            server.close();
            throw e;
        }
        startDaemon(server::acceptLoop);
        return server;
    }

    private void bind() throws IOException {
        Files.deleteIfExists(file);
        listener.bind(UnixDomainSocketAddress.of(file));
        PosixFileAttributeView attributes = Files.getFileAttributeView(file, PosixFileAttributeView.class);
        if (attributes != null) {
            attributes.setPermissions(PosixFilePermissions.fromString("rw-------"));
        }
    }

    private static void startDaemon(Runnable task) {
        var thread = new Thread(task, "fabric-status");
        thread.setDaemon(true);
        thread.start();
    }

    private void acceptLoop() {
        while (listener.isOpen()) {
            try {
                SocketChannel client = listener.accept();
                permits.acquireUninterruptibly();
                startDaemon(() -> serve(client));
            } catch (IOException e) {
                // The proxies may have used up the file descriptors.
                LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
            }
        }
    }

    private void serve(SocketChannel client) {
        try (client) {
            send(client, answer(receive(client, Query.class)));
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "Cannot answer a status query: {0}", e.toString());
        } finally {
            permits.release();
        }
    }

    private Response answer(Query query) {
        try {
            if (query.operation() == Operation.RELOAD) {
                node.agent()
                        .reloadSettings()
                        .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .join();
            }
            boolean probe = query.operation() == Operation.PROBE;
            TunnelView tunnel = node.tunnel();
            return new Response(
                    tunnel.interfaces().get().main().listenPort(),
                    (probe || query.operation() == Operation.STATUS)
                            ? LocalNodeStatus.read(store, tunnel, true, probe)
                            : null,
                    query.ping() != null && tunnel.ping().test(query.ping()),
                    null);
        } catch (IOException | RuntimeException e) {
            return new Response(0, null, false, ErrorMessageFormatter.oneLine(e));
        }
    }

    static void send(SocketChannel channel, Object message) throws IOException {
        channel.write(ByteBuffer.wrap(JsonRecordCodec.write(message)));
        channel.shutdownOutput();
    }

    static <T> T receive(SocketChannel channel, Class<T> type) throws IOException {
        channel.configureBlocking(false);
        var message = new ByteArrayOutputStream();
        try (var selector = channel.provider().openSelector()) {
            channel.register(selector, SelectionKey.OP_READ);
            for (ByteBuffer buffer = ByteBuffer.allocate(8 << 10); channel.read(buffer.clear()) >= 0; ) {
                message.write(buffer.array(), 0, buffer.position());
                if (message.size() > MAX_MESSAGE_BYTES
                        || selector.select(key -> {}, TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS)) == 0) {
                    throw new IOException("no complete message arrived on the node's status socket; restart the node");
                }
            }
        }
        channel.configureBlocking(true);
        if (message.size() == 0) {
            throw new EOFException("the node's status socket was closed; check that the node is running");
        }
        return JsonRecordCodec.readTolerant(message.toByteArray(), type);
    }

    @Override
    public synchronized void close() throws IOException {
        if (listener.isOpen()) {
            listener.close();
            Files.deleteIfExists(file);
        }
    }
}
