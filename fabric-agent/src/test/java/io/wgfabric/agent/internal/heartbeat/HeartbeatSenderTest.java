package io.wgfabric.agent.internal.heartbeat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Revision;
import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;

class HeartbeatSenderTest {
    private static final Heartbeat STATUS = Heartbeat.builder(1, new Revision(1), new Revision(1), "0", "kernel")
            .build();

    @Test
    void sparselyProbedNodeSendsItsHeartbeatOnlyAfterItsStreamHasConnected() throws Exception {
        try (var manager = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
                var client = new ControlPlaneClient(
                        SSLContext.getDefault(), List.of("127.0.0.1:" + manager.getLocalPort()), null)) {
            manager.setSoTimeout(30_000);
            client.setClusterSize(Timing.LARGE_CLUSTER);
            var suppressor = new IdleHeartbeatSuppressor(() -> Timing.DEFAULT);
            suppressor.setSparse(true);
            var sender = new HeartbeatSender(client, suppressor);
            var watch = new Thread(
                    () -> assertThrows(ControlPlaneException.class, () -> client.openStream("/v1/watch")), "watch");

            watch.start();
            Socket unansweredHandshake = manager.accept();
            try (unansweredHandshake) {
                var failure = assertThrows(
                        ControlPlaneException.class, () -> sender.send(STATUS, 0, STATUS, /* quiet= */ true));

                assertEquals("still connecting to a manager", failure.getMessage());
                assertTrue(sender.isDueOnNewStream());
            } finally {
                watch.interrupt();
                watch.join();
            }
        }
    }
}
