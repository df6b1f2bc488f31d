package io.wgfabric.agent.internal.underlay;

import static io.wgfabric.agent.internal.TestFixtures.addresses;
import static io.wgfabric.agent.internal.TestFixtures.netmapOf;
import static io.wgfabric.agent.internal.TestFixtures.peerMember;
import static io.wgfabric.agent.internal.TestFixtures.prefixes;
import static io.wgfabric.agent.internal.TestFixtures.testKey;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.storage.NodeDataDirectory;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which hosts keep their own access to a range whose route has no router. */
class RoutedNetworkLocatorTest {
    private static final List<Prefix> RANGE = prefixes("10.0.0.0/16");
    private static final Member SELF =
            peerMember(1, new NodePublicKeys(testKey(1), testKey(2)), addresses("10.80.0.1"), List.of(), null);
    private static final Netmap WITHOUT_ROUTE = netmapOf(1, prefixes("10.80.0.0/16"), List.of(SELF));
    private static final Netmap WITHOUT_ROUTER = WITHOUT_ROUTE.withHiddenRoutes(RANGE);

    private static final RoutedNetworkLocator.Tunnels NO_TUNNELS = new RoutedNetworkLocator.Tunnels() {
        @Override
        public boolean ping(Address address) {
            return false;
        }

        @Override
        public Optional<Address> directAddress(NodeId node) {
            return Optional.empty();
        }
    };

    private final NodeDataDirectory files;
    private RoutedNetworkLocator locator;

    RoutedNetworkLocatorTest(@TempDir Path directory) {
        files = new NodeDataDirectory(directory);
        locator = new RoutedNetworkLocator(files);
    }

    private List<Prefix> localRanges(Netmap netmap, String address) {
        locator.update(netmap, SELF, addresses(address), NO_TUNNELS, () -> {});
        return locator.localRanges(netmap, SELF, addresses(address));
    }

    @Test
    void approvalInAdvanceChangesNothingForAHostInTheRange() {
        localRanges(WITHOUT_ROUTE, "10.0.0.10");
        assertEquals(RANGE, localRanges(WITHOUT_ROUTER, "10.0.0.10"));

        locator = new RoutedNetworkLocator(files);
        assertEquals(RANGE, localRanges(WITHOUT_ROUTER, "10.0.0.10"));
    }

    @Test
    void hostThatJoinsWhileThereIsNoRouterSendsNothingUnencrypted() {
        assertEquals(List.of(), localRanges(WITHOUT_ROUTER, "10.0.7.23"));
        assertEquals(List.of(), localRanges(WITHOUT_ROUTER, "10.0.7.23"));
    }

    @Test
    void hostThatMovesIntoTheRangeSendsNothingUnencrypted() {
        localRanges(WITHOUT_ROUTE, "192.168.1.5");
        localRanges(WITHOUT_ROUTER, "192.168.1.5");

        assertEquals(List.of(), localRanges(WITHOUT_ROUTER, "10.0.7.23"));
    }
}
