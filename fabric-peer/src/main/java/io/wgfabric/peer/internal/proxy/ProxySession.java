package io.wgfabric.peer.internal.proxy;

import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A client's connection, and the connection to its current target. A failure of either resets both. Thread-safe. */
final class ProxySession implements Closeable {
    interface Handler {
        /** Serves a client. Returning closes the connections normally, and throwing resets them. */
        void serve(ProxySession session) throws IOException;
    }

    private final Connection client;
    private @Nullable Connection target;
    private boolean closed;
    private volatile long lastActiveNanos = System.nanoTime();

    ProxySession(Socket accepted) throws IOException {
        client = new Connection(accepted, this::recordActivity);
        accepted.setSoTimeout(ProxyLimits.REQUEST_TIMEOUT_MILLIS);
    }

    Connection client() {
        return client;
    }

    private void recordActivity() {
        lastActiveNanos = System.nanoTime();
    }

    boolean isIdle() {
        return System.nanoTime() - lastActiveNanos >= ProxyLimits.IDLE_TIMEOUT.toNanos();
    }

    /** Connects to the first of a host's addresses that accepts, and closes the previous target. */
    Connection connect(SocketProvider network, InetSocketAddress destination) throws IOException {
        SocketException first = null;
        for (InetSocketAddress candidate : network.candidates(destination.getHostString(), destination.getPort())) {
            try {
                Connection next = replaceTarget(network);
                next.socket().connect(candidate, ProxyLimits.CONNECT_TIMEOUT_MILLIS);
                return next;
            } catch (SocketException e) {
                first = first == null ? e : first;
            }
        }
        throw Objects.requireNonNull(first);
    }

    private synchronized Connection replaceTarget(SocketProvider network) throws IOException {
        if (closed) {
            throw new SocketException("Socket closed");
        }
        Optional.ofNullable(target).ifPresent(Connection::finish);
        target = new Connection(network.newSocket(), this::recordActivity);
        return target;
    }

    /** Copies data in both directions until both have ended. */
    void relay(Connection server) throws IOException {
        var directions = new CountDownLatch(2);
        var unused = fork(() -> relay(server, client, directions));
        relay(client, server, directions);
    }

    private void relay(Connection from, Connection to, CountDownLatch directions) throws IOException {
        try {
            from.transferTo(to);
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        } finally {
            directions.countDown();
        }
        await(directions);
    }

    /** Runs a task concurrently, and returns a latch that opens when it has ended. Its failure resets the session. */
    CountDownLatch fork(SocketTask task) throws IOException {
        var ended = new CountDownLatch(1);
        SocketTask.start(() -> {
            try {
                task.run();
            } catch (IOException | RuntimeException e) {
                close();
                throw e;
            } finally {
                ended.countDown();
            }
        });
        return ended;
    }

    /** Waits for as long as data flows. A side that is no longer read could have gone away unnoticed. */
    void await(CountDownLatch latch) throws IOException {
        try {
            while (!latch.await(1, TimeUnit.MINUTES)) {
                if (isIdle()) {
                    throw new SocketTimeoutException("The connection is idle");
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }

    synchronized void finish() {
        client.finish();
        Optional.ofNullable(target).ifPresent(Connection::finish);
    }

    @Override
    public synchronized void close() {
        closed = true;
        client.close();
        Optional.ofNullable(target).ifPresent(Connection::close);
    }
}
