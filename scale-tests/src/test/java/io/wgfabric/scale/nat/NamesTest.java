package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.simulation.lab.NamesLab;
import org.junit.jupiter.api.Test;

/** Programs find the fabric's names. Needs curl, dig and systemd-resolved too; {@code -Dresolved=PATH} says where the latter is. */
final class NamesTest extends LabTest<NamesLab> {
    private static final String RESOLVED = System.getProperty("resolved", "/lib/systemd/systemd-resolved");
    private static final int RECORDS = 1_000;

    NamesTest() {
        super(NamesLab::start);
    }

    @Test
    void programsFindNodesAndRecords_alsoWhileNoManagerRuns() {
        lab().startResolver(RESOLVED);
        findAll();
        lab().add(RECORDS);
        findAll();
        lab().killManagers();
        findAll();
    }

    private void findAll() {
        boolean all = lab().getent();
        all &= lab().dig();
        all &= lab().java();
        all &= lab().curl();
        assertTrue(all, () -> lab().table().toString());
    }
}
