package io.wgfabric.protocol.internal.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.wire.KeepaliveMode;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.node.ObjectNode;

class NetmapStreamClientTest {

    private static Duration readTimeoutAfter(String line) {
        return KeepaliveMode.ofLine(line).orElseThrow().readTimeout(Timing.DEFAULT);
    }

    @Test
    void readTimeoutFollowsTheKeepaliveMode() {
        assertEquals(Duration.ofSeconds(5), readTimeoutAfter("{\"ping\":\"basic\"}"));
        assertEquals(Duration.ofMillis(6_500), readTimeoutAfter("{\"ping\":\"active\"}"));
        assertEquals(Duration.ofMillis(9_500), readTimeoutAfter("{\"ping\":\"idle\"}"));
    }

    /** Parses the default timing with one field changed. */
    private static Optional<Timing> timingWith(String field, @Nullable String value) {
        ObjectNode timing = Json.mapper().valueToTree(Timing.DEFAULT);
        return NetmapStreamClient.parseTiming("{\"timing\":" + timing.put(field, value) + "}");
    }

    @Test
    void acceptsTimingWithUnknownField() {
        assertEquals(Optional.of(Timing.DEFAULT), timingWith("futureInterval", "PT1S"));
    }

    @ParameterizedTest
    @CsvSource({
        "failoverHeartbeatInterval, PT0.001S",
        "failoverHeartbeatInterval, PT2S",
        "heartbeatInterval, PT7S",
        "heartbeatInterval, PT-5S",
        "heartbeatInterval, often",
        "heartbeatInterval,",
        "idleHeartbeatInterval, PT1H",
        "keepaliveInterval, PT6S",
        "activeProbeInterval, PT6S",
        "idleProbeInterval, PT9S",
        "idleProbeInterval, PT9223372036854775807S",
        "suspectAfter, PT13S",
        "offlineAfter, PT30.5S",
        "hubBypassAfter, PT22S",
        "rotationSkipAfter, PT39S"
    })
    void ignoresTimingThatIsOutOfBoundsOrInconsistent(String field, @Nullable String value) {
        assertEquals(Optional.empty(), timingWith(field, value));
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

    @Test
    void onlyAnOfflineOrForgottenNodeWasRemovedAfterAnOutage() {
        String prefix = "node n-1 is no longer a member of this cluster";
        String offline = MessageCode.EPHEMERAL_NODE_OFFLINE.with(60).toString();
        assertTrue(NetmapStreamClient.isRemovalAfterOutage(offline));
        assertTrue(NetmapStreamClient.isRemovalAfterOutage(prefix + "; join again with a new token"));
        assertFalse(NetmapStreamClient.isRemovalAfterOutage(prefix + ": removed: left; join again with a new token"));
    }
}
