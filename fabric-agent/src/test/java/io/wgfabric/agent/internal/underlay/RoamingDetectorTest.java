package io.wgfabric.agent.internal.underlay;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RoamingDetectorTest {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final Address OLD_ADDRESS = Address.parse("192.0.2.1");
    private static final Address NEW_ADDRESS = Address.parse("198.51.100.1");
    private static final NodeId MANAGER = new NodeId("n-0000000000001");

    private final RoamingDetector detector = new RoamingDetector();

    @Test
    void announcesChangedAddressButNotInitialAddress() {
        assertFalse(detector.update(Set.of(OLD_ADDRESS), Map.of(), START));
        assertFalse(detector.update(Set.of(OLD_ADDRESS), Map.of(), START));
        assertFalse(detector.isAnnouncing(START));
        assertTrue(detector.update(Set.of(NEW_ADDRESS), Map.of(), START));
        assertTrue(detector.isAnnouncing(START.plusSeconds(4)));
        assertFalse(detector.isAnnouncing(START.plusSeconds(5)));
    }

    @Test
    void detectsManagerAddressChangeButNotFirstContact() {
        assertFalse(detector.update(Set.of(OLD_ADDRESS), Map.of(), START));
        assertFalse(detector.update(Set.of(OLD_ADDRESS), Map.of(MANAGER, OLD_ADDRESS), START));
        assertTrue(detector.update(Set.of(OLD_ADDRESS), Map.of(MANAGER, NEW_ADDRESS), START));
    }
}
