package io.wgfabric.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.requests.CreateTokenRequest;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.JoinToken;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that an embedded manager relays over TLS, with each HTTP server. Requires root. */
@Tag("embedding")
class EmbeddedRelayTest {
    /** The replies in 40 s, which exceeds the 30 s after which servlet containers end a request by default. */
    private static final int REPLIES = 400;

    @ParameterizedTest
    @ValueSource(classes = {JavalinExample.class, SpringBootExample.class, TomcatManagerMain.class})
    void boxWithoutUdpIsReachableWithoutLoss(Class<?> application) {
        try (ClusterDriver shop = new ExampleApplicationDriver(application)
                .start(ClusterDriver.of(1, 0).withRoutedNetwork(), /* tunnels= */ true)) {
            var twoUses = CreateTokenRequest.builder().uses(2).build();
            JoinToken token = JoinToken.of(shop.restClient().sendWithRetry("POST", "/v1/tokens", twoUses));
            NodeDriver open = shop.addPeer(token, List.of());
            NodeDriver blocked = shop.createNode(NodeRole.PEER);
            blocked.host().nft("""
                    table inet lab-no-udp {
                        chain out { type filter hook postrouting priority filter; oifname "eth0" meta l4proto udp drop; }
                        chain in { type filter hook prerouting priority filter; iifname "eth0" meta l4proto udp drop; }
                    }
                    """);
            blocked.launch(token);
            blocked.awaitReady();
            open.machine().awaitPing(blocked.v4());

            String oldKey = blocked.publicKey();
            ContinuousPing pings = open.startPing(blocked.v4(), Duration.ofMillis(100));
            PingStats stats = pings.measureDuring(() -> {
                blocked.runCli("peer", "rotate");
                Await.until("a new key", () -> !blocked.publicKey().equals(oldKey));
                pings.awaitReplies(REPLIES);
            });

            assertEquals(0, stats.lost());
            assertEquals(Set.of("tls"), blocked.relayTransports());
            assertEquals(Set.of("udp"), open.relayTransports());
        }
    }
}
