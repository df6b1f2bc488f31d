package io.wgfabric.javalin.http;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PacedConnectorTest {
    /**
     * The number of clients: more than Java lets wait by default, and more than are accepted one by one during the
     * test.
     */
    private static final int CLIENTS = 200;

    private static final int THREADS = 8 * Runtime.getRuntime().availableProcessors();

    @Test
    void whoComesWhileAllThreadsAreBusyWaitsOutsideAndIsLetInThen() throws Exception {
        QueuedThreadPool threads = new QueuedThreadPool(2 * THREADS, THREADS);
        Server server = new Server(threads);
        PacedConnector connector = new PacedConnector(server, threads, new HttpConnectionFactory());
        connector.setHost(InetAddress.getLoopbackAddress().getHostAddress());
        server.addConnector(connector);
        server.start();
        CountDownLatch busy = new CountDownLatch(1);
        List<Socket> clients = new ArrayList<>();
        try {
            for (int i = 0; i < THREADS; i++) {
                threads.execute(() -> await().until(() -> busy.getCount() == 0));
            }
            await().until(() -> threads.getUtilizedThreads() >= THREADS);
            long start = System.nanoTime();
            InetSocketAddress place = new InetSocketAddress(InetAddress.getLoopbackAddress(), connector.getLocalPort());
            for (int i = 0; i < CLIENTS; i++) {
                Socket client = new Socket();
                clients.add(client);
                client.connect(place, 900); // less than the system's pause before it tries again for want of room
            }
            int inside = connector.getConnectedEndPoints().size();
            long paced =
                    connector.getAcceptors() * (2 + (System.nanoTime() - start) / PacedConnector.LONGEST.toNanos());
            assertTrue(inside <= paced, inside + " are let in, not at most " + paced);

            busy.countDown();

            await().until(() -> connector.getConnectedEndPoints().size() == CLIENTS);
        } finally {
            busy.countDown();
            for (Socket client : clients) {
                client.close();
            }
            server.stop();
        }
    }
}
