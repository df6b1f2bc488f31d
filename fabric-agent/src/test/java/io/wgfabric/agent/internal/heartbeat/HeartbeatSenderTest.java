package io.wgfabric.agent.internal.heartbeat;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.api.common.Revision;
import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class HeartbeatSenderTest {
    private static final Heartbeat STATUS = Heartbeat.builder(1, new Revision(1), new Revision(1), "0", "kernel")
            .build();

    /** A heartbeat that opened a connection of its own would fail with another exception than the stream. */
    @Test
    void idleNodeOfLargeClusterOpensNoSecondConnectionWhileItsStreamConnects() throws Exception {
        var manager = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
        try (manager;
                var client = new ControlPlaneClient(
                        SSLContext.getDefault(), List.of("127.0.0.1:" + manager.getLocalPort()), null)) {
            client.setClusterSize(Timing.LARGE_CLUSTER);
            var sender = new HeartbeatSender(client, new IdleHeartbeatSuppressor(() -> Timing.DEFAULT));
            var stream = failureOf(() -> client.openStream("/v1/watch"));
            var heartbeat = failureOf(() -> sender.send(STATUS, 0, STATUS, /* quiet= */ true));
            var heartbeatThread = new Thread(heartbeat, "heartbeat");

            new Thread(stream, "watch").start();
            Socket unansweredHandshake = manager.accept();
            try (unansweredHandshake;
                    manager) {
                heartbeatThread.start();
                await().until(() -> heartbeatThread.getState() == Thread.State.WAITING);
            }

            assertSame(stream.get(), heartbeat.get());
        }
    }

    private static FutureTask<ControlPlaneException> failureOf(Executable request) {
        return new FutureTask<>(() -> assertThrows(ControlPlaneException.class, request));
    }
}
