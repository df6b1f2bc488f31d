package io.wgfabric.protocol.internal.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;

class NetmapStreamClientTest {
    @Test
    void backoffGrowsDuringQuarantineAndShrinksAfterRelease() {
        Duration backoff = NetmapStreamClient.MIN_BACKOFF;
        Duration elapsed = Duration.ZERO;
        int attempts = 0;
        while (elapsed.compareTo(Duration.ofHours(1)) < 0) {
            backoff = NetmapStreamClient.nextBackoff(backoff, NetmapStreamClient.MAX_QUARANTINE_BACKOFF);
            elapsed = elapsed.plus(backoff);
            attempts++;
        }
        assertTrue(attempts < 130, "too many attempts in one hour: " + attempts);
        assertEquals(NetmapStreamClient.MAX_QUARANTINE_BACKOFF, backoff);
        assertEquals(
                NetmapStreamClient.MAX_BACKOFF,
                NetmapStreamClient.nextBackoff(backoff, NetmapStreamClient.MAX_BACKOFF));
    }

    @Test
    void readTimeoutFollowsTheAnnouncedSilenceUpToALimit() {
        assertEquals(Duration.ofSeconds(5), NetmapStreamClient.readTimeoutAfter("{\"ping\":7}"));
        assertEquals(Duration.ofMillis(6_500), NetmapStreamClient.readTimeoutAfter("{\"ping\":7,\"next\":5}"));
        assertEquals(Duration.ofMillis(9_500), NetmapStreamClient.readTimeoutAfter("{\"ping\":7,\"next\":8}"));
        assertEquals(Duration.ofMillis(9_500), NetmapStreamClient.readTimeoutAfter("{\"ping\":7,\"next\":3600}"));
    }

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
