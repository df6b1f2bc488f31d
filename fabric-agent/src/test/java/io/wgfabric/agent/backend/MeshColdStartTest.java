package io.wgfabric.agent.backend;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.agent.wireguard.HandshakeRateLimiter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests starting a mesh all at once, with more nodes than the limit on concurrent WireGuard handshakes. */
@Tag("host")
class MeshColdStartTest {
    private static final int NODES = HandshakeRateLimiter.MAX_CONCURRENT + 4;

    @Test
    @Timeout(180)
    void allPairsConnectAfterSimultaneousStart() throws Exception {
        WireGuardTestbed.open().close();
        MeshColdStartBenchmark.Result result = MeshColdStartBenchmark.run(NODES, true);
        assertEquals(NODES * (NODES - 1), result.connected(), result::toString);
    }
}
