package io.wgfabric.raft.node;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RaftExecutorsTest {

    @Test
    void timerRunsOnlyWhileWorkIsPending() {
        RaftExecutors executors = new RaftExecutors("m1");
        AtomicInteger ticks = new AtomicInteger();
        try {
            executors.startTicking(1, () -> ticks.incrementAndGet() < 3);
            assertStaysAt(ticks, 3);
            executors.scheduleTick();
            assertStaysAt(ticks, 4);
            executors.notifyListeners();
            assertStaysAt(ticks, 5);
        } finally {
            executors.close();
        }
    }

    private static void assertStaysAt(AtomicInteger ticks, int count) {
        await().during(Duration.ofMillis(200)).until(() -> ticks.get() == count);
    }
}
