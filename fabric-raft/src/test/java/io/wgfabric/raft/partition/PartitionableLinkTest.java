package io.wgfabric.raft.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class PartitionableLinkTest {
    @Test
    void threeMemberPatternsLeaveAtLeastOneLink() {
        PartitionableLink first = new PartitionableLink(1, 2);
        PartitionableLink second = new PartitionableLink(1, 3);
        PartitionableLink third = new PartitionableLink(2, 3);
        assertEquals(
                List.of(List.of(first), List.of(first, second), List.of(third), List.of(first, third)),
                PartitionableLink.partitionPatterns(3));
    }

    @Test
    void omitsPatternsThatDifferOnlyByFollowerOrder() {
        List<List<PartitionableLink>> patterns = PartitionableLink.partitionPatterns(4);
        assertTrue(patterns.contains(List.of(new PartitionableLink(1, 2))));
        assertTrue(!patterns.contains(List.of(new PartitionableLink(1, 4))));
        // Cutting two disjoint links leaves no three of the four members fully connected.
        assertTrue(!patterns.contains(List.of(new PartitionableLink(1, 2), new PartitionableLink(3, 4))));
    }
}
