package io.wgfabric.simulation.internal.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.JoinTimings;
import io.wgfabric.simulation.MeshReachability;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the helpers that measure join timings and mesh reachability. Also tests the redaction of join tokens. */
final class JoinTimingsAndReachabilityTest {
    @Test
    void measuresJoinTimingsFromProcessStart() {
        String partialOutput = """
                process 1 (tini) S 0 1 1 0 -1 4194560 100 0 1 0 0 0 0 0 20 0 1 0 100050 2473984 200 1844674
                admitted 1001.75
                100.64.0.1 1002.10
                handshake 1002.00
                100.64.0.2 1003.00
                100.64.0.1 1003.02
                """;
        assertEquals(Optional.empty(), JoinTimer.parse(partialOutput));
        JoinTimings timings = JoinTimer.parse(partialOutput + "end 1003.05\n").orElseThrow();
        assertEquals(Duration.ofMillis(1_250), timings.admitted());
        assertEquals(Duration.ofMillis(1_500), timings.handshake());
        assertEquals(Duration.ofMillis(1_600), timings.firstPing());
        assertEquals(2, timings.firstReplies().size());
    }

    @Test
    void nodeIsUnreachableIfOneAddressFamilyFails() {
        Address v4 = Address.parse("100.64.0.2");
        Address v6 = Address.parse("fd00::2");
        Map<String, List<Address>> nodes =
                Map.of("a", List.of(Address.parse("100.64.0.1"), Address.parse("fd00::1")), "b", List.of(v4, v6));
        MeshReachability mesh = new MeshReachability(nodes, Duration.ZERO, Map.of("a", Set.of(v6)));
        assertEquals(2, mesh.pairs());
        assertFalse(mesh.isComplete());
        assertFalse(mesh.reaches("a", "b"));
        assertTrue(mesh.reaches("b", "a"));
    }

    @Test
    void nodeWithoutIpv6AddressIsUnreachable() {
        List<Address> addresses = List.of(Address.parse("100.64.0.1"), Address.parse("fd00::1"));
        Map<String, List<Address>> nodes = Map.of("a", addresses, "b", List.of(Address.parse("100.64.0.2")));
        MeshReachability mesh = new MeshReachability(nodes, Duration.ZERO, Map.of("b", Set.of()));
        assertFalse(mesh.isComplete());
        assertFalse(mesh.reaches("a", "b"));
        assertFalse(mesh.reaches("b", "a"));
    }

    @Test
    void joinTokenToStringOmitsSecret() {
        assertEquals("JoinToken[t-1]", new JoinToken("t-1", "secret").toString());
    }
}
