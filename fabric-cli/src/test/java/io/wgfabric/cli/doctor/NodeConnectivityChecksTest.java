package io.wgfabric.cli.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.cli.ApiResponseFixtures;
import io.wgfabric.core.wire.ApiResponses.PairInfo;
import io.wgfabric.core.wire.NodeInfo;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class NodeConnectivityChecksTest {
    private static final NodeId WEB = new NodeId("n-0000000000001");
    private static final NodeId DB = new NodeId("n-0000000000002");

    private static NodeConnectivityChecks.DiagnosedNode member(String name, String status, PairInfo... pairs) {
        NodeInfo node = ApiResponseFixtures.node(name.equals("web") ? 1 : 2, name, """
                "status":"%s","cause":"sending heartbeats",
                "endpoints":{"addresses":[],"mainPort":51820,"sparePort":51821}""".formatted(status));
        return new NodeConnectivityChecks.DiagnosedNode(node, List.of(pairs));
    }

    private static PairInfo pair(NodeId node, String path, @Nullable NodeName via, @Nullable Long handshakeSeconds) {
        return new PairInfo(node, new NodeName("remote"), path, via, handshakeSeconds);
    }

    private static List<String> diagnose(
            NodeConnectivityChecks.DiagnosedNode first, NodeConnectivityChecks.DiagnosedNode second) {
        return NodeConnectivityChecks.diagnose(first, second).stream()
                .map(finding -> finding.severity().label() + ' ' + finding.summary())
                .toList();
    }

    @Test
    void skipsPathChecksIfNodeIsUnavailable() {
        assertEquals(
                List.of(
                        "ok web is online",
                        "FAILED db is quarantined (sending heartbeats): to end the quarantine, run on a manager:"
                                + " fabric node release db"),
                diagnose(member("web", "online"), member("db", "quarantined")));
    }

    @Test
    void reportsPathInBothDirections() {
        assertEquals(
                List.of(
                        "ok web is online",
                        "ok db is online",
                        "ok web has a direct tunnel to db, last handshake 12 s ago",
                        "warn the tunnel from db to web is relayed through m1: for a direct path, allow 51820/udp"
                                + " on db or 51820/udp on web through firewalls and NATs"),
                diagnose(
                        member("web", "online", pair(DB, "direct", null, 12L)),
                        member("db", "online", pair(WEB, "relayed", new NodeName("m1"), null))));
    }

    @Test
    void relayedPathFailsWithoutSessionToRelay() {
        NodeId relayId = new NodeId("n-0000000000003");
        NodeName relay = new NodeName("m1");
        PairInfo connected = new PairInfo(relayId, relay, "direct", null, 5L);
        PairInfo blocked = new PairInfo(relayId, relay, "direct", null, null);

        List<String> lines = diagnose(
                member("web", "online", pair(DB, "relayed", relay, null), connected),
                member("db", "online", pair(WEB, "relayed", relay, null), blocked));

        assertEquals(
                List.of(
                        "warn the tunnel from web to db is relayed through m1: for a direct path, allow 51820/udp"
                                + " on web or 51820/udp on db through firewalls and NATs",
                        "FAILED db has no tunnel to web or to the relay m1: allow 51820/udp on db and the relay's"
                                + " WireGuard port through firewalls"),
                lines.subList(2, 4));
    }

    @Test
    void failsWithoutWireGuardSession() {
        List<String> lines = diagnose(
                member("web", "online", pair(DB, "direct", null, null)),
                member("db", "online", pair(new NodeId("n-0000000000003"), "direct", null, null)));
        assertEquals(
                "FAILED web has had no recent WireGuard handshake with db: allow 51820/udp on web and 51820/udp on db"
                        + " through firewalls; to find the blocked host, run 'fabric doctor' on both",
                lines.get(2));
        assertEquals("warn db has not reported on its tunnel to web yet: retry in a minute", lines.get(3));
    }
}
