package io.wgfabric.agent.client;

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

class WatchClientTest {
    @Test
    void backoffGrowsDuringQuarantineAndShrinksAfterRelease() {
        Duration backoff = WatchClient.MIN_BACKOFF;
        Duration elapsed = Duration.ZERO;
        int attempts = 0;
        while (elapsed.compareTo(Duration.ofHours(1)) < 0) {
            backoff = WatchClient.nextBackoff(backoff, WatchClient.MAX_QUARANTINE_BACKOFF);
            elapsed = elapsed.plus(backoff);
            attempts++;
        }
        assertTrue(attempts < 130, "too many attempts in one hour: " + attempts);
        assertEquals(WatchClient.MAX_QUARANTINE_BACKOFF, backoff);
        assertEquals(WatchClient.MAX_BACKOFF, WatchClient.nextBackoff(backoff, WatchClient.MAX_BACKOFF));
    }

    @Test
    void reopenAbortsConnectToUnresponsiveManager() throws Exception {
        WatchClient.Listener noopListener = (WatchClient.Listener) Proxy.newProxyInstance(
                WatchClient.class.getClassLoader(),
                new Class<?>[] {WatchClient.Listener.class},
                (proxy, method, arguments) -> "");
        try (ServerSocket unresponsive = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
                WatchClient watch = new WatchClient(
                        new ControlClient(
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
