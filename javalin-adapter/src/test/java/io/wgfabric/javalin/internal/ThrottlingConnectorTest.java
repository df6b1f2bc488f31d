package io.wgfabric.javalin.internal;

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
class ThrottlingConnectorTest {
    /** The number of test clients. It exceeds both Java's default backlog and what the connector accepts. */
    private static final int CLIENTS = 200;

    private static final int THREADS = 8 * Runtime.getRuntime().availableProcessors();

    @Test
    void queuesClientsWhileThreadsAreBusy() throws Exception {
        QueuedThreadPool threads = new QueuedThreadPool(2 * THREADS, THREADS);
        Server server = new Server(threads);
        ThrottlingJettyConnector connector = new ThrottlingJettyConnector(server, threads, new HttpConnectionFactory());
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
            InetSocketAddress address =
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), connector.getLocalPort());
            for (int i = 0; i < CLIENTS; i++) {
                Socket client = new Socket();
                clients.add(client);
                client.connect(address, 900); // shorter than the SYN retransmission timeout after a backlog overflow
            }
            int accepted = connector.getConnectedEndPoints().size();
            long maxAccepted = connector.getAcceptors()
                    * (2 + (System.nanoTime() - start) / ThrottlingJettyConnector.MAX_ACCEPT_DELAY.toNanos());
            assertTrue(
                    accepted <= maxAccepted, "accepted " + accepted + " connections, expected at most " + maxAccepted);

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
