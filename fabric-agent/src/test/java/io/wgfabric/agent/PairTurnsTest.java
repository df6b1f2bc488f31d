package io.wgfabric.agent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.NodeId;
import io.wgfabric.core.wire.Heartbeat;
import io.wgfabric.core.wire.PairReport;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PairTurnsTest {
    private static List<PairReport> pairs(int count) {
        return LongStream.range(0, count)
                .mapToObj(bits -> PairReport.direct(NodeId.of(bits), bits))
                .toList();
    }

    @Test
    void fewPairsAreToldAtOnce_andThenOnlyThoseThatChangeOrHaveTheirTurn() {
        PairTurns turns = new PairTurns();
        List<PairReport> all = new ArrayList<>(pairs(Heartbeat.MAX_PAIRS));
        assertEquals(all, turns.next(all, false));

        all.set(20, PairReport.direct(NodeId.of(20), 25L));
        assertEquals(all.subList(8, 16), turns.next(all, false), "a handshake that grows older is no news");

        all.set(1, PairReport.relayed(NodeId.of(1), NodeId.of(2)));
        all.set(5, PairReport.direct(NodeId.of(5), 0L));
        all.set(6, PairReport.direct(NodeId.of(6), null));
        List<PairReport> expected = new ArrayList<>(all.subList(16, 24));
        expected.addAll(List.of(all.get(1), all.get(5), all.get(6)));
        assertEquals(expected, turns.next(all, false));
        assertEquals(all.subList(24, 32), turns.next(all, false));
        assertEquals(all, turns.next(all, true), "after a rest all have their turn");
        assertEquals(List.of(), turns.next(List.of(), false));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 33, 63, 64, 65, 128, 129, 999})
    void newPairsAreToldAfterAsFewHeartbeatsAsCanBe_andAllAgainInEachRound(int count) {
        PairTurns turns = new PairTurns();
        int fewest = (count + Heartbeat.MAX_PAIRS - 1) / Heartbeat.MAX_PAIRS;
        for (int beats : List.of(fewest, Math.max(fewest, PairTurns.ROUND), Math.max(fewest, PairTurns.ROUND))) {
            Set<PairReport> told = new HashSet<>();
            for (int beat = 0; beat < beats; beat++) {
                List<PairReport> part = turns.next(pairs(count), false);
                assertTrue(part.size() <= Heartbeat.MAX_PAIRS);
                told.addAll(part);
            }
            assertEquals(count, told.size());
        }
    }

    @Test
    void meshThatHasBecomeSmallerGoesOn() {
        PairTurns turns = new PairTurns();
        turns.next(pairs(500), false);
        turns.next(pairs(500), false);
        Set<PairReport> told = new HashSet<>();
        for (int beat = 0; beat < PairTurns.ROUND; beat++) {
            told.addAll(turns.next(pairs(40), false));
        }
        assertEquals(40, told.size());
    }
}
