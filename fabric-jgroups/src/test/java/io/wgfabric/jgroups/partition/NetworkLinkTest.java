package io.wgfabric.jgroups.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class NetworkLinkTest {
    @Test
    void threeMemberPatternsLeaveAtLeastOneLink() {
        NetworkLink first = new NetworkLink(1, 2);
        NetworkLink second = new NetworkLink(1, 3);
        NetworkLink third = new NetworkLink(2, 3);
        assertEquals(
                List.of(
                        List.of(first),
                        List.of(second),
                        List.of(first, second),
                        List.of(third),
                        List.of(first, third),
                        List.of(second, third)),
                NetworkLink.partitionPatterns(3));
    }

    @Test
    void omitsPatternsThatDifferOnlyByFollowerOrder() {
        List<List<NetworkLink>> patterns = NetworkLink.partitionPatterns(4);
        assertTrue(patterns.contains(List.of(new NetworkLink(1, 3))));
        assertTrue(!patterns.contains(List.of(new NetworkLink(1, 4))));
        // Cutting two disjoint links leaves no three of the four members fully connected.
        assertTrue(!patterns.contains(List.of(new NetworkLink(1, 2), new NetworkLink(3, 4))));
    }
}
