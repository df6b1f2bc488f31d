package io.wgfabric.manager.internal.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FairShareLimiterTest {
    private static final int PACKET_BYTES = 1_000;

    /** 100 packets per window. */
    private final FairShareLimiter limiter = new FairShareLimiter(() -> 1_000_000);

    private final List<FairShareLimiter.Account> senders =
            Stream.generate(FairShareLimiter.Account::new).limit(3).toList();
    private long now;

    /** Offers the given numbers of packets in one window, sender after sender, and returns how many passed. */
    private List<Integer> window(int... offered) {
        now += FairShareLimiter.WINDOW_MILLIS;
        List<Integer> passed = new ArrayList<>();
        for (int i = 0; i < offered.length; i++) {
            FairShareLimiter.Account sender = senders.get(i);
            passed.add((int) IntStream.range(0, offered[i])
                    .filter(packet -> limiter.tryAcquire(sender, PACKET_BYTES, now))
                    .count());
        }
        return passed;
    }

    @Test
    void singleSenderMayUseEverything() {
        assertEquals(List.of(100), window(500));
        assertEquals(List.of(100), window(500));
    }

    @Test
    void floodingSenderGetsNoMoreThanBusyOne() {
        window(5_000, 60);
        assertEquals(List.of(50, 50), window(5_000, 60));
    }

    @Test
    void lightSenderLosesNothingAndLeavesRestToOthers() {
        window(5_000, 5_000, 10);
        assertEquals(List.of(45, 45, 10), window(5_000, 5_000, 10));
    }

    @Test
    void shareRecoversWhenOthersStop() {
        window(500, 500, 500);
        window(500);
        assertEquals(List.of(100), window(500));
    }

    @Test
    void burstsAfterSilenceDoNotMultiplyTheRate() {
        assertEquals(List.of(100, 50, 34), window(500, 500, 500));
    }
}
