package io.wgfabric.scale.bench.member;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/** A client for a {@link BenchmarkRpcServer} that supports any number of concurrent requests. Thread-safe. */
public final class BenchmarkRpcClient implements BenchmarkWriteClient {
    private static final int CONNECT_TIMEOUT_MILLIS = 1000;

    private final FramedConnection connection;
    private final AtomicLong requestIds = new AtomicLong();
    private final Map<Long, CompletableFuture<byte[]>> pending = new ConcurrentHashMap<>();

    public BenchmarkRpcClient(InetSocketAddress address) throws IOException {
        Socket socket = new Socket();
        try {
            socket.connect(address, CONNECT_TIMEOUT_MILLIS);
            connection = new FramedConnection(socket);
        } catch (IOException e) {
            socket.close();
            throw e;
        }
        connection.start(new FramedConnection.FrameListener() {
            @Override
            public void onFrame(byte type, long requestId, byte[] body) {
                CompletableFuture<byte[]> future = pending.remove(requestId);
                if (future != null && type == BenchmarkRpcServer.OK) {
                    future.complete(body);
                } else if (future != null) {
                    future.completeExceptionally(new IOException(new String(body, UTF_8)));
                }
            }

            @Override
            public void onClosed() {
                failAll();
            }
        });
    }

    public boolean isOpen() {
        return connection.isOpen();
    }

    private void failAll() {
        pending.forEach((requestId, future) -> future.completeExceptionally(new IOException("connection closed")));
        pending.clear();
    }

    CompletableFuture<byte[]> call(byte type, byte[] body) {
        long requestId = requestIds.incrementAndGet();
        CompletableFuture<byte[]> future = new CompletableFuture<>();
        pending.put(requestId, future);
        connection.send(type, requestId, body);
        if (!connection.isOpen()) {
            failAll();
        }
        return future;
    }

    @Override
    public CompletableFuture<?> put(byte[] value) {
        return call(BenchmarkRpcServer.APPEND, value);
    }

    public String call(byte type, String body, Duration timeout) throws IOException {
        try {
            return new String(call(type, body.getBytes(UTF_8)).get(timeout.toMillis(), TimeUnit.MILLISECONDS), UTF_8);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }

    @Override
    public void close() {
        connection.close();
    }
}
