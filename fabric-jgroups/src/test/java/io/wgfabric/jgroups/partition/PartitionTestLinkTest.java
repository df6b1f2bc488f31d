package io.wgfabric.jgroups.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class PartitionTestLinkTest {
    @Test
    void threeMemberPatternsLeaveAtLeastOneLink() {
        PartitionTestLink first = new PartitionTestLink(1, 2);
        PartitionTestLink second = new PartitionTestLink(1, 3);
        PartitionTestLink third = new PartitionTestLink(2, 3);
        assertEquals(
                List.of(
                        List.of(first),
                        List.of(second),
                        List.of(first, second),
                        List.of(third),
                        List.of(first, third),
                        List.of(second, third)),
                PartitionTestLink.partitionPatterns(3));
    }

    @Test
    void omitsPatternsThatDifferOnlyByFollowerOrder() {
        List<List<PartitionTestLink>> patterns = PartitionTestLink.partitionPatterns(4);
        assertTrue(patterns.contains(List.of(new PartitionTestLink(1, 3))));
        assertTrue(!patterns.contains(List.of(new PartitionTestLink(1, 4))));
        // Cutting two disjoint links leaves no three of the four members fully connected.
        assertTrue(!patterns.contains(List.of(new PartitionTestLink(1, 2), new PartitionTestLink(3, 4))));
    }
}
