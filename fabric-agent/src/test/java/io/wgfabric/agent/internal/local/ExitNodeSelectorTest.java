package io.wgfabric.agent.internal.local;

import static io.wgfabric.agent.internal.TestFixtures.addresses;
import static io.wgfabric.agent.internal.TestFixtures.netmapOf;
import static io.wgfabric.agent.internal.TestFixtures.prefixes;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.node.WireGuardKeys;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ExitNodeSelectorTest {
    private static final Member SELF = member(1, false, null);
    private static final Member SUBNET_ROUTER = member(2, false, List.of(Prefix.parse("192.168.7.0/24")));
    private static final Member EXIT = member(3, false, List.of(Prefix.parse("::/0")));
    private static final Member EXIT_AND_HUB = member(4, true, List.of(Prefix.parse("0.0.0.0/0")));

    private static Member member(long id, boolean hub, @Nullable List<Prefix> routes) {
        NodeName name = new NodeName("n" + id);
        List<Address> overlay = addresses("10.0.0." + id);
        NodePublicKeys keys = WireGuardKeys.generate().publicKeys();
        NodeEndpoints endpoints = new NodeEndpoints(addresses("192.0.2." + id), 51820, 51821);
        return new Member(NodeId.of(id), name, NodeRole.PEER, overlay, keys, endpoints, null, null, hub, routes);
    }

    private static Netmap netmap(Topology topology) {
        return netmapOf(prefixes("10.0.0.0/24"), List.of(SELF, SUBNET_ROUTER, EXIT, EXIT_AND_HUB), topology, null);
    }

    private static String errorMessage(Topology topology, Member exit) {
        IOException thrown = assertThrows(
                IOException.class, () -> ExitNodeSelector.requireUsable(netmap(topology), SELF.id(), exit));
        String message = String.valueOf(thrown.getMessage());
        assertEquals(1, message.lines().count(), message);
        return message;
    }

    @Test
    void acceptsOnlyApprovedExitNode() {
        assertTrue(errorMessage(Topology.MESH, SUBNET_ROUTER).contains("is not an exit node"));
        assertTrue(errorMessage(Topology.MESH, SELF).contains("cannot be its own exit node"));
        assertDoesNotThrow(() -> ExitNodeSelector.requireUsable(netmap(Topology.MESH), SELF.id(), EXIT));
    }

    @Test
    void exitNodeCannotUseAnotherExitNode() {
        assertThrows(
                IOException.class,
                () -> ExitNodeSelector.requireUsable(netmap(Topology.MESH), EXIT.id(), EXIT_AND_HUB));
    }

    @Test
    void spokeCanUseOnlyHubAsExitNode() {
        assertTrue(errorMessage(Topology.HUB, EXIT).contains("choose a hub"));
        assertDoesNotThrow(() -> ExitNodeSelector.requireUsable(netmap(Topology.HUB), SELF.id(), EXIT_AND_HUB));
    }
}
