package io.wgfabric.scale.userspace;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.agent.internal.paths.PathPhase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Verifies that key rotations of userspace peers and their partners lose no datagram and break no TCP stream. */
@Tag("userspace")
final class UserspaceKeyRotationTest extends ThreePeerTestBase {
    private static final Duration SLOW = Duration.ofMillis(500);
    private static final Duration FAST = Duration.ofMillis(5);

    @Order(1)
    @Test
    void directPaths() {
        assertRotationsLossless("direct", PathPhase.DIRECT);
    }

    @Order(2)
    @Test
    void directPathsWithPresharedKeys() {
        assertLossless("pre-shared keys turned on", pairs, FAST, () -> rotations.setPresharedKeys("on"));
        assertFalse(agent.host()
                .sh("wg show $1 preshared-keys", NodeDriver.INTERFACE)
                .contains("(none)"));
        assertRotationsLossless("direct with pre-shared keys", PathPhase.DIRECT);
    }

    @Order(3)
    @Test
    void failsOverToRelay() {
        measure(
                "direct paths blocked",
                pairs,
                FAST,
                () -> assertStreamsSurvive(() -> {
                    awaitPaths(PathPhase.DIRECT);
                    network.backbone().nft(BLOCK_DIRECT_PATHS);
                    awaitPaths(PathPhase.RELAYED);
                }));
    }

    @Order(4)
    @Test
    void relayedPathsWithPresharedKeys() {
        assertRotationsLossless("relayed with pre-shared keys", PathPhase.RELAYED);
    }

    @Order(5)
    @Test
    void relayedPaths() {
        assertLossless("pre-shared keys turned off", pairs, FAST, () -> rotations.setPresharedKeys("off"));
        assertRotationsLossless("relayed", PathPhase.RELAYED);
    }

    @Order(6)
    @Test
    void returnsToDirectPathsWithoutLoss() {
        assertLossless("direct paths unblocked", pairs, FAST, () -> {
            network.backbone().nft("flush ruleset");
            awaitPaths(PathPhase.DIRECT);
        });
    }

    /** The slow run has no TCP streams, whose packets would start the handshakes that sparse traffic must wait for. */
    private void assertRotationsLossless(String scenario, PathPhase path) {
        Runnable rotateEachThenAll = () -> {
            awaitPaths(path);
            peers.forEach(peer -> rotations.rotate(List.of(peer)));
            rotations.rotate(peers);
            awaitPaths(path);
        };
        assertLossless(scenario + ", slow", pairs, SLOW, rotateEachThenAll);
        assertLossless(scenario + ", fast", pairs, FAST, () -> assertStreamsSurvive(rotateEachThenAll));
    }
}
