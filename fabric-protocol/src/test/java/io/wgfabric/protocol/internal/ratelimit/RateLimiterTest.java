package io.wgfabric.protocol.internal.ratelimit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RateLimiterTest {
    private static final int BURST = 40;
    private static final int PER_SECOND = 8;

    private final AtomicLong nanos = new AtomicLong();
    private final RateLimiter limiter = new RateLimiter(nanos::get, BURST, PER_SECOND);

    private void exhaust(String address) {
        for (int i = 0; i < BURST; i++) {
            assertTrue(limiter.tryAcquire(address));
        }
        assertFalse(limiter.tryAcquire(address));
    }

    @Test
    void limitsEachSourceIndependently() {
        exhaust("192.0.2.1");

        assertTrue(limiter.tryAcquire("192.0.2.2"));
        nanos.addAndGet(1_000_000_000L);
        for (int i = 0; i < PER_SECOND; i++) {
            assertTrue(limiter.tryAcquire("192.0.2.1"));
        }
        assertFalse(limiter.tryAcquire("192.0.2.1"));
    }

    @Test
    void ipv6SubnetSharesOneBucket() {
        exhaust("2001:db8::1");

        assertFalse(limiter.tryAcquire("2001:db8::2"));
        assertTrue(limiter.tryAcquire("2001:db8:0:1::1"));
    }

    @Test
    void boundsNumberOfTrackedSources() {
        for (int i = 0; i < 20_000; i++) {
            limiter.tryAcquire("10." + i / 65_536 + "." + i / 256 % 256 + "." + i % 256);
        }
        assertEquals(10_000, limiter.sourceCount());
    }
}
