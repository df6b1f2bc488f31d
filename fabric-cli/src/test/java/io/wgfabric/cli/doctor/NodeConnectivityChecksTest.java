package io.wgfabric.cli.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.agent.internal.relay.RelayStatus;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.mesh.MeshApi.ProbeOutcome;
import io.wgfabric.api.mesh.TunnelInfo;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.cli.ApiResponseFixtures;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodeConnectivityChecksTest {
    private static final NodeId WEB = new NodeId("n-0000000000001");
    private static final NodeId DB = new NodeId("n-0000000000002");

    private static NodeConnectivityChecks.DiagnosedNode member(String name, String status, TunnelInfo... pairs) {
        NodeInfo node = ApiResponseFixtures.node(name.equals("web") ? 1 : 2, name, """
                "status":"%s","cause":"sending heartbeats",
                "endpoints":{"addresses":[],"mainPort":51820,"sparePort":51821}""".formatted(status));
        return new NodeConnectivityChecks.DiagnosedNode(node, List.of(pairs));
    }

    private static TunnelInfo pair(NodeId node, String path, @Nullable NodeName via, @Nullable Long handshakeSeconds) {
        return new TunnelInfo(
                node, new NodeName("remote"), path, via, handshakeSeconds, path.equals("relayed") ? "tls" : null, null);
    }

    private static List<String> diagnose(
            NodeConnectivityChecks.DiagnosedNode first, NodeConnectivityChecks.DiagnosedNode second) {
        return NodeConnectivityChecks.diagnose(first, second, new FixedProber(ProbeOutcome.NOT_RUN, true)).stream()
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

    private record FixedProber(ProbeOutcome response, boolean allowsPing) implements NodeConnectivityChecks.Prober {
        @Override
        public ProbeOutcome probe(String from, String to) {
            return response;
        }

        @Override
        public boolean policyAllowsPing(String from, String to) {
            return allowsPing;
        }

        @Override
        public String relayAddress(NodeName manager) {
            return manager + ".example.com:443";
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "true | direct | true | ok web reaches db directly",
                "true | relayed | true | warn web reaches db through the relay on m1 over TLS",
                "true | hub | true | warn web reaches db through the hub m1",
                "false | unreachable | false | FAILED web cannot reach db",
                "false | direct | true | FAILED web has a path to db, but its pings are not answered",
                "false | direct | false | warn the access policy denies pings from web to db"
            })
    void probeOverridesLastReport(boolean answered, String path, boolean allowsPing, String expected) {
        var prober = new FixedProber(new ProbeOutcome(answered, pair(DB, path, new NodeName("m1"), null)), allowsPing);
        DiagnosticResult finding = NodeConnectivityChecks.diagnose(
                        member("web", "online", pair(DB, "direct", null, 1L)), member("db", "online"), prober)
                .get(2);
        assertEquals(expected, finding.severity().label() + ' ' + finding.message());
    }

    @Test
    void usesLastReportsOfNodesThatCannotProbe() {
        NodeName hub = new NodeName("m1");
        TunnelInfo blocked = new TunnelInfo(NodeId.of(3), hub, "unreachable", null, null, null, null);
        assertEquals(
                List.of(
                        "ok web reaches db directly (last report, not probed)",
                        "FAILED db has no tunnel to web or to the hub m1: allow 51820/udp on db and the hub's"
                                + " WireGuard port through firewalls"),
                diagnose(
                                member("web", "online", pair(DB, "direct", null, 190L)),
                                member("db", "online", pair(WEB, "hub", hub, null), blocked))
                        .subList(2, 4));
        assertEquals(
                List.of(
                        "FAILED web cannot reach db: to find the cause, run 'fabric doctor' on both",
                        "warn db has not probed or reported its tunnel to web: retry in a minute"),
                diagnose(member("web", "online", pair(DB, "unreachable", null, null)), member("db", "online"))
                        .subList(2, 4));
    }

    @ParameterizedTest
    @CsvSource({"UDP, NONE, OK", "UDP, TLS, WARNING", "TLS, NONE, WARNING", "NONE, NONE, FAILED"})
    void checksRelayTransports(
            RelayStatus.Transport first, RelayStatus.Transport second, DiagnosticResult.Severity expected) {
        List<RelayStatus> relays = List.of(new RelayStatus(WEB, first, null), new RelayStatus(DB, second, null));
        assertEquals(
                expected, NodeHealthChecks.checkRelays(relays).orElseThrow().severity());
    }

    @Test
    void showsReducedMtuAndTheRelayPortThatLacksUdp() {
        var pair = new TunnelInfo(DB, new NodeName("db"), "relayed", new NodeName("m1"), null, "tls", 1320);
        assertEquals(
                "warn web reaches db through the relay on m1 over TLS with MTU 1320 (last report, not probed): for a"
                        + " direct path, allow UDP between web and the manager at m1.example.com:443; "
                        + NodeHealthChecks.FORWARD_UDP,
                diagnose(member("web", "online", pair), member("db", "online")).get(2));
    }
}
