package io.wgfabric.javalin.internal;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/**
 * A connector that accepts connections only as fast as the server can handle them. If a thousand clients connected at
 * once, their handshakes would compete for CPU with each other and with the Raft threads until all of them timed out.
 * Instead, most clients wait in the kernel's accept queue at no cost and are served in arrival order.
 */
final class ThrottlingJettyConnector extends ServerConnector {
    /** The accept backlog. With the Java default of 50, further clients would wait for a TCP retransmission. */
    private static final int ACCEPT_QUEUE_SIZE = 4_096;

    /** The number of busy request threads at which the server delays accepting new connections. */
    private static final int BUSY_THREAD_THRESHOLD = 4 * Runtime.getRuntime().availableProcessors();

    /**
     * The longest time for which a new connection is held back while the server's threads are busy. It is bounded
     * because they may be waiting for I/O, not for CPU.
     */
    static final Duration MAX_ACCEPT_DELAY = Duration.ofMillis(10);

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final QueuedThreadPool threads;

    ThrottlingJettyConnector(Server server, QueuedThreadPool threads, ConnectionFactory... factories) {
        super(server, factories);
        this.threads = threads;
        setAcceptQueueSize(ACCEPT_QUEUE_SIZE);
    }

    @Override
    public void accept(int acceptorID) throws IOException {
        long start = System.nanoTime();
        while (threads.getUtilizedThreads() >= BUSY_THREAD_THRESHOLD
                && System.nanoTime() - start < MAX_ACCEPT_DELAY.toNanos()) {
            LockSupport.parkNanos(POLL_NANOS);
        }
        super.accept(acceptorID);
    }
}
