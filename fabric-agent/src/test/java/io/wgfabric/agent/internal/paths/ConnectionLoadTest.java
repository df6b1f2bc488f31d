package io.wgfabric.agent.internal.paths;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConnectionLoadTest {
    private int changes;

    private ConnectionLoad load(int peers, int active) {
        var load = new ConnectionLoad(() -> peers, () -> changes++);
        for (int i = 0; i < active; i++) {
            load.recordPhaseChange(PathPhase.IDLE, PathPhase.DIRECT);
        }
        return load;
    }

    @ParameterizedTest
    @CsvSource({"10,3,false", "10,4,true", "200,4,true", "1000,19,false", "1000,20,true"})
    void isBusyWhileSamplesAreCheaperThanChecks(int peers, int active, boolean expected) {
        assertEquals(expected, load(peers, active).isBusy());
    }

    @Test
    void reportsEachChangeOnce() {
        ConnectionLoad load = load(100, 5);
        assertEquals(1, changes);
        load.recordPhaseChange(PathPhase.DIRECT, PathPhase.IDLE);
        assertEquals(1, changes);
        load.recordPhaseChange(PathPhase.DIRECT, PathPhase.IDLE);
        assertEquals(2, changes);
    }
}
