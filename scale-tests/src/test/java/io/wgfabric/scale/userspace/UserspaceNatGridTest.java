package io.wgfabric.scale.userspace;

import io.wgfabric.agent.internal.paths.PathPhase;
import io.wgfabric.scale.dataplane.UdpTrafficDriver.NodePair;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import io.wgfabric.simulation.internal.netns.NatRouter;
import java.time.Duration;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Connects a userspace peer in every kind of network to an agent and to a userspace peer in every kind. Requires
 * tinyproxy.
 */
@Tag("userspace")
final class UserspaceNatGridTest extends UserspaceTestBase {
    /** The port to which the routers apply their mapping behavior. */
    private static final int WIREGUARD_PORT = 51_820;

    private enum Site {
        PUBLIC,
        CONE,
        SYMMETRIC,
        NO_UDP,
        PROXY;

        boolean hasUdp() {
            return this != NO_UDP && this != PROXY;
        }

        PathPhase pathTo(Site other) {
            boolean isTraversable = this == PUBLIC || other == PUBLIC || (this == CONE && other == CONE);
            return hasUdp() && other.hasUdp() && isTraversable ? PathPhase.DIRECT : PathPhase.RELAYED;
        }
    }

    private final Map<Site, NodeDriver> applications = new EnumMap<>(Site.class);

    UserspaceNatGridTest() {
        for (Site site : Site.values()) {
            applications.put(site, addUserspacePeer(addSite("app", site), WIREGUARD_PORT));
        }
    }

    private NamespaceTestHost addSite(String prefix, Site site) {
        String name = prefix + "-" + site.name().toLowerCase(Locale.ROOT).replace('_', '-');
        return switch (site) {
            case PUBLIC -> addHost(name);
            case CONE -> addHostBehindNat(name, NatRouter.Mapping.INDEPENDENT);
            case SYMMETRIC -> addHostBehindNat(name, NatRouter.Mapping.DEPENDENT);
            case NO_UDP -> withoutUdp(addHost(name));
            case PROXY -> behindProxy(withoutUdp(addHost(name)));
        };
    }

    @Order(1)
    @Test
    void userspacePeerAtOneEnd() {
        assertGrid("one end", site -> cluster.addPeer(addSite("agent", site)));
    }

    @Order(2)
    @Test
    void userspacePeersAtBothEnds() {
        assertGrid("both ends", site -> addUserspacePeer(addSite("other", site), WIREGUARD_PORT));
    }

    private void assertGrid(String scenario, Function<Site, NodeDriver> addPartner) {
        Map<Site, NodeDriver> partners = new EnumMap<>(Site.class);
        Map<NodePair, PathPhase> cells = new LinkedHashMap<>();
        for (Site site : Site.values()) {
            NodeDriver partner = addPartner.apply(site);
            partners.put(site, partner);
            applications.forEach((own, application) -> cells.put(new NodePair(application, partner), own.pathTo(site)));
        }
        applications.forEach(UserspaceNatGridTest::awaitRelay);
        partners.forEach(UserspaceNatGridTest::awaitRelay);
        assertLossless(scenario, List.copyOf(cells.keySet()), Duration.ofMillis(100), () -> {
            cells.forEach(this::awaitPath);
            for (Map<Site, NodeDriver> side : List.of(applications, partners)) {
                rotations.rotate(List.copyOf(side.values()));
                cells.forEach(this::awaitPath);
            }
        });
        partners.values().forEach(partner -> cluster.runCliJson("node", "remove", partner.name(), "--keep-token"));
    }

    private static void awaitRelay(Site site, NodeDriver node) {
        await(node + " to reach its relay", () -> node.relayTransports().equals(Set.of(site.hasUdp() ? "udp" : "tls")));
    }
}
