package io.wgfabric.agent.internal.heartbeat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Revision;
import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class IdleHeartbeatSuppressorTest {
    private final IdleHeartbeatSuppressor suppressor = new IdleHeartbeatSuppressor(() -> Timing.DEFAULT);

    private static Heartbeat heartbeat(long revision) {
        return Heartbeat.builder(1, new Revision(revision), new Revision(revision), "0", "kernel")
                .peers(3)
                .build();
    }

    /** Returns the sequence numbers of the sent heartbeats. A number is negated if a second manager also gets it. */
    private List<Integer> sent(int count, boolean idleAllowed, boolean quiet) {
        List<Integer> sent = new ArrayList<>();
        for (int beat = 1; beat <= count; beat++) {
            if (!suppressor.trySkip(1, 10, () -> heartbeat(1))) {
                sent.add(suppressor.tryCopy(false, quiet) ? -beat : beat);
                suppressor.recordSent();
                if (idleAllowed) {
                    suppressor.enterIdle(1, heartbeat(1), quiet);
                }
            }
        }
        return sent;
    }

    @Test
    void sendsEveryHeartbeatUnlessManagerAllowsIdle() {
        assertEquals(List.of(1, 2, -3, 4, 5, -6), sent(6, false, false));
    }

    @Test
    void idleNodeSendsEveryTwentiethHeartbeatToTwoManagers() {
        assertEquals(List.of(1, 2, -3, -23, -43), sent(45, true, true));
    }

    @Test
    void sendsEveryFifthHeartbeatUnlessQuiet() {
        assertEquals(List.of(1, 2, -3, 8, 13, 18, -23), sent(25, true, false));
    }

    @Test
    void heartbeatOutOfTurnDoesNotPostponeTheCopy() {
        assertEquals(List.of(1, 2, -3), sent(12, true, true));
        suppressor.recordSent();
        suppressor.enterIdle(1, heartbeat(1), true);

        assertEquals(List.of(-10), sent(25, true, true));
    }

    @Test
    void statusChangeOrNewStreamEndsIdleMode() {
        assertEquals(List.of(1, 2, -3), sent(3, false, false));
        suppressor.enterIdle(1, heartbeat(1), false);
        assertFalse(suppressor.trySkip(1, 10, () -> heartbeat(2)));
        assertFalse(suppressor.trySkip(0, 10, () -> heartbeat(1)), "must not skip after the watch stream has closed");
        assertFalse(
                suppressor.trySkip(2, 10, () -> heartbeat(1)),
                "must not skip on a new stream, which may go to another manager");
        assertTrue(suppressor.trySkip(1, 10, () -> heartbeat(1)));
        suppressor.recordSent();
        assertFalse(
                suppressor.trySkip(1, 10, () -> heartbeat(1)), "must not skip if the last heartbeat got no response");
        suppressor.enterIdle(0, heartbeat(1), false);
        assertFalse(suppressor.trySkip(0, 10, () -> heartbeat(1)), "idle mode requires an open watch stream");
    }

    @Test
    void largeClusterReportsNewNetmapOneHeartbeatLater() {
        assertEquals(List.of(1, 2, -3), sent(3, true, true));
        Heartbeat withTunnel = Heartbeat.builder(1, new Revision(2), new Revision(2), "0", "kernel")
                .peers(4)
                .build();

        assertFalse(suppressor.trySkip(1, 100, () -> withTunnel), "other changes must not wait");
        assertTrue(suppressor.trySkip(1, 100, () -> heartbeat(2)));
        assertFalse(suppressor.trySkip(1, 100, () -> heartbeat(3)));
    }

    @Test
    void periodicTaskRunsEvenIfItsHeartbeatWasSkipped() {
        List<Integer> runs = new ArrayList<>();
        for (int beat = 0; beat < 40; beat++) {
            if (!suppressor.trySkip(1, 10, () -> heartbeat(1))) {
                if (suppressor.isPeriodStart(12)) {
                    runs.add(beat);
                }
                var unused = suppressor.tryCopy(false, false);
                suppressor.recordSent();
                suppressor.enterIdle(1, heartbeat(1), false);
            }
        }
        assertEquals(List.of(0, 12, 27, 37), runs);
    }

    @Test
    void followsIdleIntervalOfManager() {
        Duration second = Duration.ofSeconds(1);
        Timing base = Timing.DEFAULT;
        var timing = new Timing(
                second,
                second,
                second,
                Duration.ofSeconds(7),
                second,
                second,
                second,
                base.failoverAfter(),
                base.suspectAfter(),
                base.offlineAfter(),
                base.hubBypassAfter(),
                base.rotationSkipAfter());
        var fast = new IdleHeartbeatSuppressor(() -> timing);
        Heartbeat status = Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "0", "kernel")
                .build();
        while (!fast.tryCopy(false, true)) {
            fast.recordSent();
        }
        fast.recordSent();
        fast.enterIdle(1, status, true);

        int skipped = 0;
        while (fast.trySkip(1, 2, () -> status)) {
            skipped++;
        }
        assertEquals(6, skipped);
    }

    @Test
    void sparselyProbedNodeSendsTwoConsecutiveCopiesPerHour() {
        assertEquals(List.of(1, 2, -3), sent(3, true, true));
        suppressor.setSparse(true);
        var unused = sent(717, true, true);

        List<Integer> hour = sent(720, true, true);
        List<Integer> copies = hour.stream().filter(beat -> beat < 0).toList();
        assertEquals(12, hour.size(), hour::toString);
        assertEquals(List.of(copies.get(0), copies.get(0) - 60), copies);
    }

    @Test
    void sparselyProbedNodeSendsCopyOnceItHasTraffic() {
        suppressor.setSparse(true);
        assertEquals(
                12,
                IntStream.range(0, 720)
                        .filter(beat -> {
                            boolean isCopied = suppressor.tryCopy(/* rarely= */ true, /* quiet= */ false);
                            suppressor.recordSent();
                            return isCopied;
                        })
                        .count());
    }

    @Test
    void unprobedNodeSlowsDownOnlyIfItHasTheSparseDeadline() {
        suppressor.recordSent();
        suppressor.replaceSparseProbes(1, heartbeat(1));
        assertFalse(suppressor.trySkip(1, 1_000, () -> heartbeat(1)));

        suppressor.setSparse(true);
        suppressor.replaceSparseProbes(1, heartbeat(1));

        assertFalse(suppressor.trySkip(2, 1_000, () -> heartbeat(1)), "a new stream needs a heartbeat");
        for (int beat = 1; beat <= 4; beat++) {
            assertEquals(beat < 4, suppressor.trySkip(1, 1_000, () -> heartbeat(1)), "heartbeat " + beat);
        }
    }
}
