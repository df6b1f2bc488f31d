package io.wgfabric.agent.internal.heartbeat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.wgfabric.agent.internal.wireguard.RoutingCheck;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.net.TunnelStatus;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class DataPlaneHealthTest {
    private static final List<TunnelStatus> DEAD_PEER = List.of(TunnelStatus.unreachable(NodeId.of(2)));

    private Instant now = Instant.EPOCH;
    private boolean peerAnswers;
    private int pings;
    private final DataPlaneHealth health = new DataPlaneHealth(() -> now, Runnable::run, () -> {
        pings++;
        return peerAnswers;
    });

    private void runFor(int seconds, boolean lacksRelay, List<TunnelStatus> tunnels) {
        for (int i = 0; i < seconds; i++) {
            health.update(lacksRelay, tunnels);
            now = now.plusSeconds(1);
        }
    }

    @Test
    void reportsOnlyPersistentBackendFailure() {
        health.onBackendFailure("once");
        health.onBackendSuccess();
        now = now.plus(DataPlaneHealth.GRACE_PERIOD);
        health.onBackendFailure("again");
        assertNull(health.failure());

        now = now.plus(DataPlaneHealth.GRACE_PERIOD);
        health.onBackendFailure("no such\ndevice");
        assertEquals("no such device", health.failure());
        health.onBackendSuccess();
        assertNull(health.failure());
    }

    @Test
    void onlyALastingFatalRoutingFaultIsAFailure() {
        var subnet = new RoutingCheck.Fault(false, "subnet", "");
        var host = new RoutingCheck.Fault(true, "host", "");
        health.setRoutingFaults(List.of(subnet));
        assertNull(health.routingError());

        now = now.plus(DataPlaneHealth.GRACE_PERIOD);
        health.setRoutingFaults(List.of(subnet, host));
        assertEquals("subnet", health.routingError());
        assertNull(health.failure());

        now = now.plus(DataPlaneHealth.GRACE_PERIOD);
        health.setRoutingFaults(List.of(subnet, host));
        assertEquals("host", health.failure());
        health.setRoutingFaults(List.of());
        assertNull(health.failure());
    }

    @Test
    void deadPeersDoNotCountWhileRelayIsReachable() {
        runFor(600, false, DEAD_PEER);
        assertNull(health.failure());
        assertEquals(0, pings);
    }

    @Test
    void nodeWithoutRelayIsIsolatedUntilPeerAnswers() {
        runFor(15, true, List.of());
        assertNull(health.failure());
        runFor(1, true, List.of());
        assertEquals(DataPlaneHealth.ISOLATED, health.failure());

        peerAnswers = true;
        runFor(600, true, List.of());
        assertNull(health.failure());
        assertEquals(2, pings, "an idle node must stop pinging once a peer has answered");

        peerAnswers = false;
        runFor(1, true, DEAD_PEER);
        assertEquals(DataPlaneHealth.ISOLATED, health.failure());
        runFor(1, false, DEAD_PEER);
        assertNull(health.failure());
    }

    @Test
    void directTunnelProvesHealthWithoutPings() {
        runFor(600, true, List.of(TunnelStatus.direct(NodeId.of(2), 1L)));
        assertNull(health.failure());
        assertEquals(0, pings);
    }

    @Test
    void reportsAPassThatHangsUntilItEnds() {
        health.setReconciling(true);
        now = now.plus(DataPlaneHealth.MAX_PASS_DURATION);
        assertNull(health.failure());
        now = now.plusSeconds(1);
        assertEquals(DataPlaneHealth.STALLED, health.failure());
        health.setReconciling(false);
        assertNull(health.failure());
    }
}
