package io.wgfabric.agent;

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

class WatchTest {
    @Test
    void whoIsShutOutAsksLessAndLessOftenAndSoonAgainOnceItIsNot() {
        Duration pause = Watch.MIN_PAUSE;
        Duration asked = Duration.ZERO;
        int times = 0;
        while (asked.compareTo(Duration.ofHours(1)) < 0) {
            pause = Watch.next(pause, Watch.MAX_PAUSE_OUTSIDE);
            asked = asked.plus(pause);
            times++;
        }
        assertTrue(times < 130, times + " times in an hour");
        assertEquals(Watch.MAX_PAUSE_OUTSIDE, pause);
        assertEquals(Watch.MAX_PAUSE, Watch.next(pause, Watch.MAX_PAUSE));
    }

    @Test
    void aWatchThatWaitsAtADeadAddressBeginsAnewWhenItIsReopened() throws Exception {
        Watch.Listener deaf = (Watch.Listener) Proxy.newProxyInstance(
                Watch.class.getClassLoader(), new Class<?>[] {Watch.Listener.class}, (proxy, method, arguments) -> "");
        try (ServerSocket mute = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
                Watch watch = new Watch(
                        new ControlClient(SSLContext.getDefault(), List.of("127.0.0.1:" + mute.getLocalPort()), null),
                        deaf)) {
            mute.setSoTimeout(60_000);
            watch.start();
            try (Socket quick = mute.accept();
                    Socket patient = mute.accept()) {
                assertNotEquals(quick.getPort(), patient.getPort());
                watch.reopen();
                // The second attempt would wait for 8 s.
                mute.setSoTimeout(6_000);
                mute.accept().close();
            }
        }
    }
}
