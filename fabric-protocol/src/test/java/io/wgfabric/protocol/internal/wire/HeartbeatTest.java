package io.wgfabric.protocol.internal.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.TunnelStatus;
import io.wgfabric.protocol.internal.codec.Json;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class HeartbeatTest {
    private static boolean convergedAt(long epoch, long converged, long targetEpoch, long target) {
        return new Heartbeat(epoch, new Revision(converged), new Revision(converged), "1", "test", 0)
                .isConvergedAt(new StateVersion(targetEpoch, new Revision(target)));
    }

    /**
     * Tests that a node with state from before a disaster recovery never counts as up to date. This holds even if its
     * revision number is higher.
     */
    @Test
    void nodeInOldEpochIsNeverConverged() {
        assertFalse(convergedAt(1, 900, 2, 40));
        assertFalse(convergedAt(2, 39, 2, 40));
        assertTrue(convergedAt(2, 40, 2, 40));
        assertTrue(convergedAt(2, 41, 2, 40));
    }

    private static Heartbeat awaiting(long applied, @Nullable List<NodeId> awaits) {
        return new Heartbeat(
                1, new Revision(applied), new Revision(3), "1", "test", 0, null, null, null, null, awaits, null);
    }

    @Test
    void nodeAwaitingOnlyOfflinePeersIsConverged() {
        StateVersion target = new StateVersion(1, new Revision(7));
        Predicate<NodeId> isOffline = NodeId.of(2)::equals;
        assertTrue(awaiting(7, List.of(NodeId.of(2))).isConvergedAt(target, isOffline));
        assertFalse(awaiting(7, List.of(NodeId.of(2), NodeId.of(3))).isConvergedAt(target, isOffline));
        assertFalse(
                awaiting(6, List.of(NodeId.of(2))).isConvergedAt(target, isOffline),
                "node has not applied the target revision");
        assertFalse(
                awaiting(7, List.of()).isConvergedAt(target, isOffline),
                "something other than a pending handshake prevents convergence");
        assertFalse(awaiting(7, null).isConvergedAt(target, isOffline), "an older agent does not report awaited peers");
        assertTrue(awaiting(7, null).isConvergedAt(new StateVersion(1, new Revision(3)), isOffline));
    }

    @Test
    void limitsAwaitedNodes() {
        List<NodeId> tooMany = Collections.nCopies(Heartbeat.MAX_PENDING_HANDSHAKES + 1, NodeId.of(2));
        assertThrows(IllegalArgumentException.class, () -> awaiting(7, tooMany));
    }

    private static Heartbeat withPairs(List<TunnelStatus> pairs) {
        return new Heartbeat(1, new Revision(1), new Revision(1), "1", "test", 0, null, null, null, null, null, pairs);
    }

    @Test
    void limitsAndSerializesPairReports() {
        TunnelStatus pair = TunnelStatus.direct(NodeId.of(2), 12L);
        assertThrows(
                IllegalArgumentException.class, () -> withPairs(Collections.nCopies(Heartbeat.MAX_TUNNELS + 1, pair)));
        Heartbeat heartbeat = withPairs(List.of(pair, TunnelStatus.viaHub(NodeId.of(3), NodeId.of(4))));
        String text = Json.mapper().writeValueAsString(heartbeat);
        assertTrue(
                text.endsWith(",\"tunnels\":[\"n-0000000000002 12\",\"n-0000000000003 via n-0000000000004\"]}"), text);
        assertEquals(heartbeat, Json.mapper().readValue(text, Heartbeat.class));
    }

    @Test
    void parsesHeartbeatWithoutPairReports() {
        String json = "{\"epoch\":1,\"applied\":0,\"converged\":0,\"version\":\"1\",\"backend\":\"test\",\"peers\":0}";
        Heartbeat old = Json.mapper().readValue(json, Heartbeat.class);
        assertNull(old.tunnels());
        assertNull(withPairs(List.of(TunnelStatus.direct(NodeId.of(2), null)))
                .withoutTunnels()
                .tunnels());
    }
}
