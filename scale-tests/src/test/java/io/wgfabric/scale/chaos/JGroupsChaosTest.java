package io.wgfabric.scale.chaos;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Kills, pauses and partitions three managers that replicate with jgroups-raft. The prerequisites and the properties
 * {@code chaos.seconds} and {@code chaos.seed} are those of {@link ChaosTest}.
 */
@Tag("jgroupschaos")
final class JGroupsChaosTest {
    @Test
    void losesNoDataUnderRandomFaults() throws InterruptedException {
        ChaosScenarios.randomFaults(ChaosEngine.JGROUPS, 3, ChaosTest.duration(), ChaosTest.seed());
    }
}
