package io.wgfabric.protocol.internal.client;

import static org.junit.jupiter.api.Assertions.assertNotEquals;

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
}
