package io.wgfabric.protocol.internal.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.protocol.internal.codec.Json;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LeaseTest {
    @ParameterizedTest
    @ValueSource(ints = {0, 30, 2_000, 10_000, ClusterLimits.MAX_NODES})
    void clusterOfAnySizeRenewsFewerThanAHundredLeasesPerSecond(int nodes) {
        Lease lease = Lease.forCluster(nodes);

        assertTrue(nodes < 100 * lease.renewEvery().toSeconds());
        assertFalse(lease.isShort());
        assertEquals(lease, Json.read(Json.write(lease), Lease.class));
    }

    @ParameterizedTest
    @CsvSource({
        "PT0.1S, PT6S, PT0S",
        "PT21M, PT50M, PT0S",
        "PT10S, PT10S, PT0S",
        "PT10S, PT2H, PT0S",
        "PT10S, PT24S, PT-1S",
        "PT10S, PT24S, PT11S"
    })
    void rejectsValuesOutOfBounds(Duration renewEvery, Duration ttl, Duration spread) {
        assertThrows(IllegalArgumentException.class, () -> new Lease(renewEvery, ttl, spread));
    }
}
