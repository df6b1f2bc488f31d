package io.wgfabric.protocol.internal.ratelimit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class PerIpQuotaTest {
    private final PerIpQuota quota = new PerIpQuota(10, 6);

    @Test
    void enforcesPerSourceAndTotalLimits() {
        assertTrue(quota.tryAcquire("192.0.2.1", 6));
        assertFalse(quota.tryAcquire("192.0.2.1", 1));
        assertFalse(quota.tryAcquire("192.0.2.2", 5));
        assertTrue(quota.tryAcquire("192.0.2.2", 4));
        assertFalse(quota.tryAcquire("192.0.2.3", 1));
        assertTrue(quota.tryAcquire("192.0.2.3", 0), "acquiring zero should always succeed");
    }

    @Test
    void releasedAmountCanBeReacquired() {
        assertTrue(quota.tryAcquire("192.0.2.1", 4));
        assertTrue(quota.tryAcquire("192.0.2.1", 2));
        quota.release("192.0.2.1", 4);
        assertEquals(2, quota.totalUsage());
        assertFalse(quota.tryAcquire("192.0.2.1", 5));
        assertTrue(quota.tryAcquire("192.0.2.1", 4));
    }
}
