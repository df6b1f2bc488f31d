package io.wgfabric.manager.internal.configs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class FairConnectionLimiterTest {
    private static final int LIMIT = 4;

    private final FairConnectionLimiter<String> evicting = new FairConnectionLimiter<>(LIMIT, LIMIT, true);
    private final FairConnectionLimiter<String> rejecting = new FairConnectionLimiter<>(LIMIT, 3, false);

    @Test
    void evictsOldestConnectionOfLargestOwner() {
        for (String connection : new String[] {"a1", "a2", "b1", "a3"}) {
            assertNull(rejecting.add(connection.substring(0, 1), connection));
        }
        assertEquals("a1", rejecting.add("b", "b2"));
        assertEquals("a2", rejecting.add("c", "c1"));
        assertEquals(LIMIT, rejecting.size());
    }

    @Test
    void enforcesPerOwnerLimitBelowTotalLimit() {
        for (String connection : new String[] {"a1", "a2", "a3"}) {
            assertNull(rejecting.add("a", connection));
        }
        assertEquals("a1", rejecting.add("a", "a4"));
        assertEquals(3, rejecting.size());
    }

    @Test
    void evictsSoleConnectionOnlyIfAlwaysEvictIsSet() {
        for (String connection : new String[] {"a", "b", "c", "d"}) {
            assertTrue(rejecting.hasRoom(connection));
            assertNull(rejecting.add(connection, connection));
            assertNull(evicting.add(connection, connection));
        }
        assertFalse(rejecting.hasRoom("e"));
        assertEquals("e", rejecting.add("e", "e"));
        assertTrue(evicting.hasRoom("e"));
        assertEquals("a", evicting.add("e", "e"));
        assertEquals(LIMIT, rejecting.size());
        assertEquals(LIMIT, evicting.size());
    }

    @Test
    void removeIsIdempotent() {
        rejecting.add("a", "a1");
        rejecting.remove("a", "a1");
        rejecting.remove("a", "a1");
        rejecting.remove("b", "b1");
        assertEquals(0, rejecting.size());
    }
}
