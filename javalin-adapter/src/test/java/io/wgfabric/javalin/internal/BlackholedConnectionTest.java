package io.wgfabric.javalin.internal;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestPeer;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a connection that silently drops all data without being closed. */
@Timeout(300)
@Tag("slow")
class BlackholedConnectionTest extends ClusterTestBase {

    /** A TCP proxy that can start dropping all data on its existing connections. */
    private static final class BlackholeProxy implements AutoCloseable {
        private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        private final ExecutorService executor = Executors.newCachedThreadPool();
        private final List<ProxiedConnection> connections = new CopyOnWriteArrayList<>();

        private static final class ProxiedConnection {
            private volatile boolean blackholed;
        }

        BlackholeProxy(int port) throws IOException {
            executor.execute(() -> {
                while (!listener.isClosed()) {
                    try {
                        Socket client = listener.accept();
                        Socket upstream = new Socket(InetAddress.getLoopbackAddress(), port);
                        ProxiedConnection connection = new ProxiedConnection();
                        connections.add(connection);
                        executor.execute(() -> forward(client, upstream, connection));
                        executor.execute(() -> forward(upstream, client, connection));
                    } catch (IOException e) {
                        return;
                    }
                }
            });
        }

        private static void forward(Socket from, Socket to, ProxiedConnection connection) {
            byte[] buffer = new byte[8_192];
            try {
                InputStream in = from.getInputStream();
                OutputStream out = to.getOutputStream();
                for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                    if (!connection.blackholed) {
                        out.write(buffer, 0, read);
                    }
                }
            } catch (IOException e) {
                connection.blackholed = true;
            }
        }

        String address() {
            return "127.0.0.1:" + listener.getLocalPort();
        }

        void blackholeConnections() {
            connections.forEach(connection -> connection.blackholed = true);
        }

        @Override
        public void close() throws IOException {
            listener.close();
            executor.shutdownNow();
        }
    }

    @Test
    void clientReconnectsAfterOneTimeout() throws Exception {
        ManagerServer manager = cluster.init("m1");
        TestPeer peer = cluster.joinPeer("p1", manager);
        try (BlackholeProxy proxy = new BlackholeProxy(manager.settings().port())) {
            ControlPlaneClient client = NodeClientFactory.of(peer.store(), List.of(proxy.address()));
            assertFalse(client.call("GET", "/v1/netmap", null, String.class).isEmpty());

            proxy.blackholeConnections();
            assertThrows(ControlPlaneException.class, () -> client.call("GET", "/v1/netmap", null, String.class));

            assertFalse(client.call("GET", "/v1/netmap", null, String.class).isEmpty());
        }
    }
}
