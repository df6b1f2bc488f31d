package io.wgfabric.agent.internal.underlay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.underlay.RoamingDetector.Change;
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

    private Address source = OLD_ADDRESS;
    private final RoamingDetector detector = new RoamingDetector(() -> Set.of(source));

    @Test
    void announcesChangedAddressButNotInitialAddress() {
        assertEquals(Change.NONE, detector.update(Set.of(OLD_ADDRESS), Map.of(), START));
        assertEquals(Change.NONE, detector.update(Set.of(OLD_ADDRESS), Map.of(), START));
        assertFalse(detector.isAnnouncing(START));
        assertEquals(Change.MANAGER_CONNECTIONS, detector.update(Set.of(NEW_ADDRESS), Map.of(), START));
        assertTrue(detector.isAnnouncing(START.plusSeconds(4)));
        assertFalse(detector.isAnnouncing(START.plusSeconds(5)));
    }

    @Test
    void detectsManagerAddressChangeButNotFirstContact() {
        assertEquals(Change.NONE, detector.update(Set.of(OLD_ADDRESS), Map.of(), START));
        assertEquals(Change.NONE, detector.update(Set.of(OLD_ADDRESS), Map.of(MANAGER, OLD_ADDRESS), START));
        assertEquals(
                Change.MANAGER_CONNECTIONS, detector.update(Set.of(OLD_ADDRESS), Map.of(MANAGER, NEW_ADDRESS), START));
    }

    @Test
    void keepsConnectionsUntilTheRouteUsesANewAddress() {
        Set<Address> both = Set.of(OLD_ADDRESS, NEW_ADDRESS);
        assertEquals(Change.NONE, detector.update(Set.of(OLD_ADDRESS), Map.of(), START));
        assertEquals(Change.PEER_PATHS, detector.update(both, Map.of(), START));
        source = NEW_ADDRESS;
        assertEquals(Change.MANAGER_CONNECTIONS, detector.update(both, Map.of(), START.plusSeconds(1)));
    }
}
