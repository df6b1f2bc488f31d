package io.wgfabric.agent.internal.local;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.agent.internal.paths.PathPhase;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.api.internal.net.TunnelPath;
import io.wgfabric.api.net.Endpoint;
import java.time.Instant;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PeerStatusReaderTest {
    @ParameterizedTest
    @CsvSource({
        "IDLE, false, 127.81.0.1:1, 0, 30, false, IDLE",
        "IDLE, false, 192.0.2.1:1, 0, 900, false, IDLE",
        "IDLE, false, 192.0.2.1:1, 25, 30, false, DIRECT",
        "IDLE, false, 192.0.2.1:1, 25, 30, true, UNREACHABLE",
        "IDLE, false, 192.0.2.1:1, 25, 900, false, UNREACHABLE",
        "IDLE, true, 192.0.2.1:1, 0, 900, false, HUB",
        "IDLE, true, 192.0.2.1:1, 0, 900, true, UNREACHABLE",
        "CONNECTING, false, 127.81.0.1:1, 0, 30, true, UNREACHABLE",
        "DIRECT, false, 192.0.2.1:1, 0, 30, true, DIRECT",
        "RELAYED, false, 127.81.0.1:1, 0, 30, false, RELAYED",
        "UNREACHABLE, false, 192.0.2.1:1, 0, 30, false, UNREACHABLE"
    })
    void derivesPath(
            PathPhase phase,
            boolean viaHub,
            String endpoint,
            int keepalive,
            long age,
            boolean pingLost,
            TunnelPath expected) {
        var entry = new ObservedPeerState(Set.of(), Endpoint.parse(endpoint), keepalive, Instant.EPOCH, 1, 1);
        assertEquals(expected, PeerStatusReader.path(phase, viaHub, entry, pingLost, Instant.ofEpochSecond(age)));
    }
}
