package io.wgfabric.agent.internal.underlay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.underlay.RoamingDetector.Change;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.system.HostAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RoamingDetectorTest {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final Address OLD_ADDRESS = Address.parse("192.0.2.1");
    private static final Address NEW_ADDRESS = Address.parse("198.51.100.1");
    private static final NodeId MANAGER = new NodeId("n-0000000000001");

    private Address source = OLD_ADDRESS;
    private final RoamingDetector detector = new RoamingDetector(() -> Set.of(source));

    private static List<HostAddress> stable(Address... addresses) {
        return Stream.of(addresses)
                .map(address -> new HostAddress("eth0", address, false, false, false))
                .toList();
    }

    /** Updates a host with a stable address and these temporary ones, of which all but the last are deprecated. */
    private Change updateTemporary(int day, String... suffixes) {
        List<HostAddress> addresses = new ArrayList<>(stable(Address.parse("2001:db8::1")));
        for (int i = 0; i < suffixes.length; i++) {
            source = Address.parse("2001:db8::" + suffixes[i]);
            addresses.add(new HostAddress("eth0", source, false, true, i < suffixes.length - 1));
        }
        return detector.update(addresses, Map.of(), START.plus(Duration.ofDays(day)));
    }

    @Test
    void temporaryAddressMattersOnlyWhenItIsRemoved() {
        assertEquals(Change.NONE, updateTemporary(0, "a", "b"));
        assertEquals(Change.ENDPOINTS, updateTemporary(1, "a", "b", "c"));
        assertEquals(Change.PEER_PATHS, updateTemporary(2, "b", "c", "d"), "no connection was opened from ::a");
        assertEquals(Change.MANAGER_CONNECTIONS, updateTemporary(3, "c", "d"));
        assertEquals(Change.PEER_PATHS, updateTemporary(4, "d"));
    }

    @Test
    void announcesChangedAddressButNotInitialAddress() {
        assertEquals(Change.NONE, detector.update(stable(OLD_ADDRESS), Map.of(), START));
        assertEquals(Change.NONE, detector.update(stable(OLD_ADDRESS), Map.of(), START));
        assertFalse(detector.isAnnouncing(START));
        assertEquals(Change.MANAGER_CONNECTIONS, detector.update(stable(NEW_ADDRESS), Map.of(), START));
        assertTrue(detector.isAnnouncing(START.plusSeconds(4)));
        assertFalse(detector.isAnnouncing(START.plusSeconds(5)));
    }

    @Test
    void detectsManagerAddressChangeButNotFirstContact() {
        assertEquals(Change.NONE, detector.update(stable(OLD_ADDRESS), Map.of(), START));
        assertEquals(Change.NONE, detector.update(stable(OLD_ADDRESS), Map.of(MANAGER, OLD_ADDRESS), START));
        assertEquals(
                Change.MANAGER_CONNECTIONS, detector.update(stable(OLD_ADDRESS), Map.of(MANAGER, NEW_ADDRESS), START));
    }

    @Test
    void keepsConnectionsUntilTheRouteUsesANewAddress() {
        List<HostAddress> both = stable(OLD_ADDRESS, NEW_ADDRESS);
        assertEquals(Change.NONE, detector.update(stable(OLD_ADDRESS), Map.of(), START));
        assertEquals(Change.PEER_PATHS, detector.update(both, Map.of(), START));
        source = NEW_ADDRESS;
        assertEquals(Change.MANAGER_CONNECTIONS, detector.update(both, Map.of(), START.plusSeconds(1)));
    }
}
