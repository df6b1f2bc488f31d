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

    private static void poll(ConnectionLoad load, boolean hasTraffic) {
        for (int second = 0; second < 8; second++) {
            load.recordPoll(hasTraffic);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "10,3,false,CHECKS",
        "10,5,true,CHECKS_AND_POLLS",
        "10,6,true,SAMPLES",
        "1000,30,true,CHECKS_AND_POLLS",
        "1000,30,false,SAMPLES",
        "1000,60,true,SAMPLES"
    })
    void selectsTheCheaperMonitoring(int peers, int active, boolean hasTraffic, ConnectionLoad.Monitoring expected) {
        ConnectionLoad load = load(peers, active);
        poll(load, hasTraffic);
        assertEquals(expected, load.monitoring());
    }

    @Test
    void reportsEachChangeOnce() {
        ConnectionLoad load = load(100, 4);
        poll(load, true);
        assertEquals(2, changes);
        poll(load, false);
        load.recordPhaseChange(PathPhase.DIRECT, PathPhase.IDLE);
        assertEquals(4, changes);
    }
}
