package io.wgfabric.agent.internal.backend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.backend.WireGuardTestbed.Node;
import io.wgfabric.agent.internal.wireguard.DesiredWireGuardState;
import io.wgfabric.agent.internal.wireguard.KeyRotationStateFixture;
import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.ReconcilePlan;
import io.wgfabric.agent.internal.wireguard.Reconciler;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests agent crash recovery during a key rotation. Uses real WireGuard and crashes after each change. */
@Timeout(600)
@Tag("host")
class UserspaceCrashRecoveryTest {
    @AutoClose
    private final WireGuardTestbed testbed = WireGuardTestbed.open();

    @Test
    void convergesToSameStateAfterAnyCrash() throws Exception {
        Node node = testbed.add("n");
        Node peer = testbed.add("p");
        node.ownKeys.addAll(KeyRotationStateFixture.keys());
        peer.ownKeys.addAll(KeyRotationStateFixture.keys());
        int crashes = crashAfterEachChange(KeyRotationStateFixture.INITIAL, null, node, peer);
        DesiredWireGuardState peerState = KeyRotationStateFixture.INITIAL.peerState();
        Prefix nodePrefix = peerState.peers().get(0).allowedIps().iterator().next();
        WireGuardTestbed.PingStream forward =
                node.startPing(peerState.addresses().get(0));
        WireGuardTestbed.PingStream reverse = peer.startPing(nodePrefix.address());
        KeyRotationStateFixture previous = KeyRotationStateFixture.INITIAL;
        for (KeyRotationStateFixture stage :
                List.of(KeyRotationStateFixture.values()).subList(1, KeyRotationStateFixture.values().length)) {
            crashes += crashAfterEachChange(stage, previous, node, peer);
            previous = stage;
        }
        assertTrue(crashes > 25, "expected more than 25 crashes, got " + crashes);
        for (WireGuardTestbed.PingStream ping : List.of(forward, reverse)) {
            WireGuardTestbed.PingStats stats = ping.stop();
            assertTrue(stats.sent() > 100, "expected more than 100 pings to be sent");
            assertEquals(0, stats.lost(), "pings lost out of " + stats.sent());
        }
    }

    /**
     * Tests an agent crash at every point of a key rotation stage. Each run crashes one configuration change later.
     * Returns the number of crashes.
     */
    private static int crashAfterEachChange(
            KeyRotationStateFixture stage, @Nullable KeyRotationStateFixture previous, Node node, Node peer)
            throws Exception {
        boolean crashed = true;
        int changes = 0;
        ObservedWireGuardState expected = null;
        for (; crashed; changes++) {
            if (previous == null) {
                node.backend().tearDown();
            } else {
                converge(previous, node, peer);
            }
            reconcile(stage.peerState(), peer);
            crashed = CrashingAgentProcess.runUntilCrash(node, stage, peer.underlay, changes);
            converge(stage, node, peer);
            ObservedWireGuardState finalState = withoutCounters(node.backend().read());
            if (expected != null) {
                assertEquals(expected, finalState, stage + ", crash after " + changes + " changes");
            }
            expected = finalState;
        }
        return changes - 1;
    }

    private static void converge(KeyRotationStateFixture stage, Node node, Node peer) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(45))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> {
                    boolean converged = reconcile(stage.peerState(), peer);
                    return reconcile(stage.nodeState(peer.underlay), node) && converged;
                });
    }

    private static boolean reconcile(DesiredWireGuardState desired, Node node) {
        ReconcilePlan plan = Reconciler.reconcile(desired, node.backend().read(), Instant.now());
        node.backend().apply(plan.changes());
        node.backend().applyRouting(WireGuardTestbed.routeConfig(desired));
        return plan.isConverged();
    }

    private static ObservedWireGuardState withoutCounters(ObservedWireGuardState network) {
        return new ObservedWireGuardState(withoutCounters(network.main()), withoutCounters(network.spare()));
    }

    private static ObservedInterfaceState withoutCounters(ObservedInterfaceState iface) {
        TreeMap<PublicKey, ObservedPeerState> peers = new TreeMap<>();
        iface.peers()
                .forEach((key, peer) -> peers.put(
                        key,
                        new ObservedPeerState(
                                peer.allowedIps(), peer.endpoint(), peer.keepaliveSeconds(), null, 0, 0)));
        return new ObservedInterfaceState(
                iface.exists(),
                iface.up(),
                iface.mtu(),
                iface.publicKey(),
                iface.listenPort(),
                iface.addresses(),
                peers,
                iface.routes());
    }
}
