package io.wgfabric.agent.internal.heartbeat;

import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.api.common.Revision;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.client.NetmapStreamClient;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.Lease;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;

class HeartbeatSenderTest {
    private static final Heartbeat STATUS = Heartbeat.builder(1, new Revision(1), new Revision(1), "0", "kernel")
            .build();

    @Test
    void onlyANodeWithAShortLeaseConnectsWhileItsStreamCannot() throws Exception {
        String address;
        try (var closed = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            address = "127.0.0.1:" + closed.getLocalPort();
        }
        var listener = (NetmapStreamClient.Listener) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {NetmapStreamClient.Listener.class},
                (proxy, method, arguments) -> "");
        try (var client = new ControlPlaneClient(SSLContext.getDefault(), List.of(address), null);
                var watch = new NetmapStreamClient(client, listener)) {
            var sender = new HeartbeatSender(client, watch);
            var outage = assertThrows(ControlPlaneException.class, () -> client.openStream("/v1/watch"));

            assertSame(outage, assertThrows(ControlPlaneException.class, () -> sender.send(STATUS)));
            client.setLease(Lease.SHORT);
            assertNotSame(outage, assertThrows(ControlPlaneException.class, () -> sender.send(STATUS)));
        }
    }
}
