package io.wgfabric.jgroups.stack;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class CrewTest {

    @Test
    void theTimerRunsOnlyWhileSomethingIsWaitedFor() {
        Crew crew = new Crew("m1");
        AtomicInteger ticks = new AtomicInteger();
        try {
            crew.repeat(1, () -> ticks.incrementAndGet() < 3);
            staysAt(ticks, 3);
            crew.arm();
            staysAt(ticks, 4);
            crew.tellListeners();
            staysAt(ticks, 5);
        } finally {
            crew.close();
        }
    }

    private static void staysAt(AtomicInteger ticks, int count) {
        await().during(Duration.ofMillis(200)).until(() -> ticks.get() == count);
    }
}
