package io.wgfabric.javalin.http;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/**
 * Accepts clients only as fast as it can serve them. If a thousand come together, their handshakes would share the
 * processors, also with the log's threads, until all of them have waited too long and their work is lost. So most of
 * them wait in the system's queue, where they cost nothing, and are served in the order in which they came.
 */
final class PacedConnector extends ServerConnector {
    /**
     * The most connections that may wait to be accepted; the system has a limit of its own. With Java's default of 50,
     * further clients would try again only after a timer.
     */
    private static final int MAX_WAITING = 4_096;

    /** The number of busy threads from which on no further client is accepted. */
    private static final int BUSY = 4 * Runtime.getRuntime().availableProcessors();

    /**
     * The longest time without accepting a client: the threads may be waiting for something else than a processor, such
     * as slow clients.
     */
    static final Duration LONGEST = Duration.ofMillis(10);

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final QueuedThreadPool threads;

    /** @param threads the server's threads */
    PacedConnector(Server server, QueuedThreadPool threads, ConnectionFactory... factories) {
        super(server, factories);
        this.threads = threads;
        setAcceptQueueSize(MAX_WAITING);
    }

    @Override
    public void accept(int acceptorID) throws IOException {
        long start = System.nanoTime();
        while (threads.getUtilizedThreads() >= BUSY && System.nanoTime() - start < LONGEST.toNanos()) {
            LockSupport.parkNanos(POLL_NANOS);
        }
        super.accept(acceptorID);
    }
}
