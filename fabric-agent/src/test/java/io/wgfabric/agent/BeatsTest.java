package io.wgfabric.agent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Revision;
import io.wgfabric.core.wire.Heartbeat;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BeatsTest {
    private final Beats beats = new Beats();

    private static Heartbeat at(long revision) {
        return new Heartbeat(1, new Revision(revision), new Revision(revision), "0", "kernel", 3);
    }

    /** Returns the numbers of the heartbeats that are sent; one that also goes to a second manager is negative. */
    private List<Integer> sent(int count, boolean allowed) {
        List<Integer> sent = new ArrayList<>();
        for (int beat = 1; beat <= count; beat++) {
            if (!beats.skip(1, () -> at(1))) {
                sent.add(beats.isLastOf(3) ? -beat : beat);
                beats.send();
                if (allowed) {
                    beats.rest(1, at(1));
                }
            }
        }
        return sent;
    }

    @Test
    void allAreSentUnlessAManagerAllowsRest() {
        assertEquals(List.of(1, 2, -3, 4, 5, -6), sent(6, false));
    }

    @Test
    void atRestEveryFifthIsSent_andEachToASecondManagerToo() {
        assertEquals(List.of(1, -6, -11, -16), sent(20, true));
    }

    @Test
    void newsOrAnotherStreamEndsTheRest() {
        beats.rest(1, at(1));
        assertFalse(beats.skip(1, () -> at(2)));
        assertFalse(beats.skip(0, () -> at(1)), "the stream has ended");
        assertFalse(beats.skip(2, () -> at(1)), "the next stream may be another manager's");
        assertTrue(beats.skip(1, () -> at(1)));
        beats.send();
        assertFalse(beats.skip(1, () -> at(1)), "the last heartbeat got no answer");
        beats.rest(0, at(1));
        assertFalse(beats.skip(0, () -> at(1)), "no rest begins without a stream");
    }

    @Test
    void whatIsDoneNowAndThenIsNotLeftOutWithItsHeartbeat() {
        List<Integer> done = new ArrayList<>();
        for (int beat = 0; beat < 40; beat++) {
            if (!beats.skip(1, () -> at(1))) {
                if (beats.isOneIn(12)) {
                    done.add(beat);
                }
                beats.send();
                beats.rest(1, at(1));
            }
        }
        assertEquals(List.of(0, 15, 25), done);
    }
}
