package io.wgfabric.protocol.internal.client;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.internal.MessageCode;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;

class NetmapStreamClientTest {

    @Test
    void reopenAbortsConnectToUnresponsiveManager() throws Exception {
        NetmapStreamClient.Listener noopListener = (NetmapStreamClient.Listener) Proxy.newProxyInstance(
                NetmapStreamClient.class.getClassLoader(),
                new Class<?>[] {NetmapStreamClient.Listener.class},
                (proxy, method, arguments) -> "");
        try (ServerSocket unresponsive = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
                NetmapStreamClient watch = new NetmapStreamClient(
                        new ControlPlaneClient(
                                SSLContext.getDefault(), List.of("127.0.0.1:" + unresponsive.getLocalPort()), null),
                        noopListener)) {
            unresponsive.setSoTimeout(60_000);
            watch.start();
            try (Socket firstAttempt = unresponsive.accept();
                    Socket secondAttempt = unresponsive.accept()) {
                assertNotEquals(firstAttempt.getPort(), secondAttempt.getPort());
                watch.reopen();
                // Without the reopen, the second attempt would wait for 8 s.
                unresponsive.setSoTimeout(6_000);
                unresponsive.accept().close();
            }
        }
    }

    @Test
    void onlyAnOfflineOrForgottenNodeWasRemovedAfterAnOutage() {
        String prefix = "node n-1 is no longer a member of this cluster";
        String offline = MessageCode.EPHEMERAL_NODE_OFFLINE.with(60).toString();
        assertTrue(NetmapStreamClient.isRemovalAfterOutage(offline));
        assertTrue(NetmapStreamClient.isRemovalAfterOutage(prefix + "; join again with a new token"));
        assertFalse(NetmapStreamClient.isRemovalAfterOutage(prefix + ": removed: left; join again with a new token"));
    }
}
