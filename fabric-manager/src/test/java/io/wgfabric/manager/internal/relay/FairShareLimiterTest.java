package io.wgfabric.manager.internal.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

    /** Offers the same load until the excess of its first window is repaid. */
    private void settle(int... offered) {
        for (int i = 0; i < 3; i++) {
            window(offered);
        }
    }

    @Test
    void singleSenderMayUseEverything() {
        assertEquals(List.of(100), window(500));
        assertEquals(List.of(100), window(500));
    }

    @Test
    void floodingSenderGetsNoMoreThanBusyOne() {
        settle(5_000, 60);
        assertEquals(List.of(50, 50), window(5_000, 60));
    }

    @Test
    void lightSenderLosesNothingAndLeavesRestToOthers() {
        settle(5_000, 5_000, 10);
        assertEquals(List.of(45, 45, 10), window(5_000, 5_000, 10));
    }

    @Test
    void shareRecoversWhenOthersStop() {
        settle(500, 500, 500);
        settle(500);
        assertEquals(List.of(100), window(500));
    }

    /** Shares below one packet, and bursts in alternate windows, must not add up to more than the rate. */
    @ParameterizedTest
    @CsvSource({"500, 1, 1", "20, 200, 2"})
    void manySendersStayWithinTheRate(int count, int packets, int period) {
        var accounts =
                Stream.generate(FairShareLimiter.Account::new).limit(count).toList();
        long passed = 0;
        for (; now < 100_000; now += period * FairShareLimiter.WINDOW_MILLIS) {
            for (FairShareLimiter.Account account : accounts) {
                passed += IntStream.range(0, packets)
                        .filter(packet -> limiter.tryAcquire(account, PACKET_BYTES, now))
                        .count();
            }
        }
        assertTrue(passed > 45_000 && passed <= 102_000, passed + " of 100,000 packets");
    }
}
