package io.wgfabric.manager.server;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.agent.ControlException;
import io.wgfabric.agent.NodeClientFactory;
import io.wgfabric.api.Role;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a connection that dies silently: nobody closes it, and no data comes over it any more. */
@Timeout(300)
@Tag("integration")
class SilentLineTest {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    /** A proxy that passes on what both ends send, until it is told to forget its present connections. */
    private static final class Line implements AutoCloseable {
        private final ServerSocket front = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        private final ExecutorService threads = Executors.newCachedThreadPool();
        private final List<Way> ways = new CopyOnWriteArrayList<>();

        private static final class Way {
            private volatile boolean dead;
        }

        Line(int port) throws IOException {
            threads.execute(() -> {
                while (!front.isClosed()) {
                    try {
                        Socket one = front.accept();
                        Socket other = new Socket(InetAddress.getLoopbackAddress(), port);
                        Way way = new Way();
                        ways.add(way);
                        threads.execute(() -> pass(one, other, way));
                        threads.execute(() -> pass(other, one, way));
                    } catch (IOException e) {
                        return;
                    }
                }
            });
        }

        private static void pass(Socket from, Socket to, Way way) {
            byte[] bytes = new byte[8_192];
            try {
                InputStream in = from.getInputStream();
                OutputStream out = to.getOutputStream();
                for (int read = in.read(bytes); read >= 0; read = in.read(bytes)) {
                    if (!way.dead) {
                        out.write(bytes, 0, read);
                    }
                }
            } catch (IOException e) {
                way.dead = true;
            }
        }

        String address() {
            return "127.0.0.1:" + front.getLocalPort();
        }

        void die() {
            ways.forEach(way -> way.dead = true);
        }

        @Override
        public void close() throws IOException {
            front.close();
            threads.shutdownNow();
        }
    }

    @Test
    void oneLateAnswerIsTheLastOverThatConnection() throws Exception {
        try (TestCluster cluster = new TestCluster(root)) {
            FabricServer manager = cluster.init("m1");
            TestPeer peer = TestPeer.join(root.resolve("p1"), TestCluster.token(manager, Role.PEER, 1));
            try (Line line = new Line(manager.settings().port())) {
                ControlClient client = NodeClientFactory.of(peer.store(), List.of(line.address()));
                assertFalse(client.call("GET", "/v1/netmap", null, String.class).isEmpty());

                line.die();
                assertThrows(ControlException.class, () -> client.call("GET", "/v1/netmap", null, String.class));

                assertFalse(client.call("GET", "/v1/netmap", null, String.class).isEmpty());
            }
        }
    }
}
