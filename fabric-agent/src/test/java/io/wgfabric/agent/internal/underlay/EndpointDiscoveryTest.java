package io.wgfabric.agent.internal.underlay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodeEndpoints.ReflexiveCandidate;
import io.wgfabric.protocol.internal.system.WireGuardPorts;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class EndpointDiscoveryTest {
    private static final List<Address> LOCAL = List.of(Address.parse("10.0.0.2"));
    private static final NodeEndpoints PUBLISHED = new NodeEndpoints(LOCAL, 51820, 51821);

    private static final Address DEPRECATED = Address.parse("2001:db8::2");

    private final EndpointDiscovery discovery = new EndpointDiscovery(DEPRECATED::equals);

    private void observe(String... endpoints) {
        discovery.setRelayObservations(Stream.of(endpoints).map(Endpoint::parse).toList());
    }

    private Optional<NodeEndpoints> confirmed(NodeEndpoints published) {
        Optional<NodeEndpoints> first = discovery.pollUpdate(LOCAL, WireGuardPorts.of(PUBLISHED), true, published);
        assertTrue(first.isEmpty(), "an endpoint seen only once must not be reported");
        return discovery.pollUpdate(LOCAL, WireGuardPorts.of(PUBLISHED), true, published);
    }

    @Test
    void nodeObservedAtLocalAddressIsNotBehindNat() {
        observe("10.0.0.2:51820");
        assertTrue(confirmed(PUBLISHED).isEmpty());
    }

    @Test
    void nodeObservedAtUnadvertisedAddressIsNotBehindNat() {
        observe("[" + DEPRECATED + "]:51820");
        assertTrue(confirmed(PUBLISHED).isEmpty());
    }

    @Test
    void reportsFirstObservation() {
        observe("192.0.2.9:4000");
        NodeEndpoints reported = confirmed(PUBLISHED).orElseThrow();
        assertEquals(new ReflexiveCandidate(Endpoint.parse("192.0.2.9:4000"), true), reported.reflexive());
        assertFalse(discovery.hasPendingUpdate(reported));
    }

    @Test
    void differentPortsIndicateEndpointDependentMapping() {
        observe("192.0.2.9:4000", "192.0.2.9:4001");
        ReflexiveCandidate reported = confirmed(PUBLISHED).orElseThrow().reflexive();
        assertEquals(new ReflexiveCandidate(Endpoint.parse("192.0.2.9:4000"), false), reported);
    }

    @Test
    void newMappingDiscardsStaleObservations() {
        observe("192.0.2.9:4000", "192.0.2.9:4000");
        NodeEndpoints before = confirmed(PUBLISHED).orElseThrow();
        observe("192.0.2.9:5000");
        NodeEndpoints after = confirmed(before).orElseThrow();
        assertEquals(new ReflexiveCandidate(Endpoint.parse("192.0.2.9:5000"), true), after.reflexive());
    }

    @Test
    void keepsPublishedEndpointWithoutObservations() {
        NodeEndpoints before =
                new NodeEndpoints(LOCAL, 51820, 51821, new ReflexiveCandidate(Endpoint.parse("192.0.2.9:1"), true));
        assertTrue(confirmed(before).isEmpty());
    }

    @Test
    void clearsReflexiveEndpointAfterLeavingNat() {
        NodeEndpoints before =
                new NodeEndpoints(LOCAL, 51820, 51821, new ReflexiveCandidate(Endpoint.parse("192.0.2.9:1"), true));
        observe("10.0.0.2:51820");
        assertEquals(PUBLISHED, confirmed(before).orElseThrow());
    }

    @Test
    void configuredAddressDisablesNatDetection() {
        observe("192.0.2.9:4000");
        assertTrue(discovery
                .pollUpdate(LOCAL, WireGuardPorts.of(PUBLISHED), false, PUBLISHED)
                .isEmpty());
        assertTrue(discovery
                .pollUpdate(LOCAL, WireGuardPorts.of(PUBLISHED), false, PUBLISHED)
                .isEmpty());
    }

    @Test
    void clampsMtuToLinkMtuAndIpv6Minimum() {
        assertEquals(1420, MtuCalculator.clamp(1420, 1500));
        assertEquals(1420, MtuCalculator.clamp(1420, 9000));
        assertEquals(1412, MtuCalculator.clamp(1420, 1492));
        assertEquals(1280, MtuCalculator.clamp(1420, 1300));
    }
}
