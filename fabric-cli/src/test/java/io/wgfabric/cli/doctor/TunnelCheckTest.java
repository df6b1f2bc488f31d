package io.wgfabric.cli.doctor;

import static io.wgfabric.cli.doctor.DiagnosticAssertions.assertFailed;
import static io.wgfabric.cli.doctor.DiagnosticAssertions.assertSeverity;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.cli.doctor.DiagnosticResult.Severity;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TunnelCheckTest {
    private static final NodeEndpoints ENDPOINTS = new NodeEndpoints(List.of(Address.parse("192.0.2.1")), 4000, 4001);
    private static final List<Member> NODES =
            IntStream.rangeClosed(1, 9).mapToObj(TunnelCheckTest::member).toList();
    private static final Member SELF = NODES.get(0);

    private static Member member(int number) {
        return new Member(
                NodeId.of(number),
                new NodeName("p" + number),
                NodeRole.PEER,
                List.of(Address.parse("10.120.0." + number)),
                new NodePublicKeys(key(number), key(number + 10)),
                ENDPOINTS,
                null,
                null);
    }

    private static PublicKey key(int value) {
        byte[] bytes = new byte[PublicKey.BYTES];
        Arrays.fill(bytes, (byte) value);
        return PublicKey.of(bytes);
    }

    @Test
    void passesIfOneNodeAnswersAfterLostPings() {
        AtomicInteger pings = new AtomicInteger();
        assertEquals(
                Optional.of(DiagnosticResult.ok("tunnel", "p3 answers pings through the tunnel")),
                TunnelCheck.run(
                        SELF,
                        NODES,
                        Map.of(),
                        address -> address.equals(Address.parse("10.120.0.3")) && pings.incrementAndGet() == 3));
    }

    @Test
    void prefersOnlineNodesAndFailsIfNoneAnswers() {
        Map<NodeId, Boolean> expected = Map.of(NodeId.of(9), true, NodeId.of(2), false);
        assertEquals(
                "no node answers pings through the tunnel (tried p9, p3, p4, p5, p6): allow 4000/udp and 4001/udp"
                        + " on p1 through firewalls, then check those nodes' firewalls",
                assertFailed(
                        TunnelCheck.run(SELF, NODES, expected, address -> false).orElseThrow()));
    }

    @Test
    void onlyWarnsIfNoNodeIsKnownToBeOnline() {
        assertSeverity(
                Severity.WARNING,
                TunnelCheck.run(SELF, NODES, Map.of(), address -> false).orElseThrow());
    }

    @Test
    void skipsItselfAndNodesThatCannotAnswer() {
        assertEquals(
                Optional.empty(),
                TunnelCheck.run(SELF, NODES.subList(0, 2), Map.of(NodeId.of(2), false), address -> false));
    }
}
