package io.wgfabric.core.internal.routes;

import static io.wgfabric.core.internal.state.TestStateMachine.SYSTEM;
import static io.wgfabric.core.internal.state.TestStateMachine.peerActor;
import static io.wgfabric.core.internal.state.TestStateMachine.reasonOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.KeyRotationPhase;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.nodes.ManagerEndpoints;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.ipam.IpamCommands.AddPool;
import io.wgfabric.core.internal.keys.KeyCommands.AdvanceRotation;
import io.wgfabric.core.internal.keys.KeyCommands.PublishKey;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.mesh.MeshCommands.SetMeshSettings;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.replica.ReplicatedStateView;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.ApproveRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.SetHub;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests topology changes, hubs and subnet routes. */
class SubnetRoutingHandlerTest {
    private static final Prefix POOL = Prefix.parse("10.0.0.0/24");
    private static final Prefix OFFICE = Prefix.parse("192.168.7.0/24");
    private static final Prefix LAB = Prefix.parse("192.168.9.0/24");

    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");

    @BeforeEach
    void joinTwoPeersWithoutEndpoints() {
        TokenId token = machine.token(1, NodeRole.PEER, 0);
        machine.join(token, 1).orThrow();
        machine.join(token, 2).orThrow();
        setEndpoints(1);
        setEndpoints(2);
    }

    private void setEndpoints(long node, String... addresses) {
        List<Address> parsed = List.of(addresses).stream().map(Address::parse).toList();
        machine.commit(peerActor(node), new UpdateNode(NodeId.of(node), new NodeEndpoints(parsed, 1, 2), null));
    }

    private CommandOutcome setHub(long node, boolean hub) {
        return machine.apply(SYSTEM, new SetHub(NodeId.of(node), hub));
    }

    private CommandOutcome advertise(long node, Prefix... networks) {
        return machine.apply(peerActor(node), new AdvertiseRoutes(NodeId.of(node), List.of(networks)));
    }

    private CommandOutcome approve(long node, Prefix... networks) {
        return machine.apply(SYSTEM, new ApproveRoutes(NodeId.of(node), List.of(networks)));
    }

    private CommandOutcome setTopology(Topology topology) {
        return machine.apply(SYSTEM, new SetMeshSettings(MeshSettings.DEFAULT.withTopology(topology)));
    }

    private Netmap netmap() {
        return Netmap.of(new ReplicatedStateView(machine.state)).orElseThrow();
    }

    private Netmap.Member member(long node) {
        return netmap().member(NodeId.of(node)).orElseThrow();
    }

    @Test
    void hubTopologyRequiresReachableConsentingHub() {
        assertEquals(ProblemType.INVALID, reasonOf(setTopology(Topology.HUB)));
        assertEquals(ProblemType.INVALID, reasonOf(setHub(1, true)));
        setEndpoints(1, "192.0.2.1");
        assertEquals(ProblemType.INVALID, reasonOf(setHub(1, true)), "a node must consent before it can become a hub");
        advertise(1, POOL).orThrow();
        assertEquals(ProblemType.INVALID, reasonOf(approve(1, POOL)), "a pool must not be approved as a subnet route");
        setHub(1, true).orThrow();
        setTopology(Topology.HUB).orThrow();
        assertTrue(netmap().isHubAndSpoke());
        assertTrue(member(1).isHub());
        assertFalse(member(2).isHub());
        assertEquals(ProblemType.INVALID, reasonOf(setHub(1, false)), "the last hub must not be demoted");
        assertEquals(ProblemType.INVALID, reasonOf(advertise(1, OFFICE)), "the last hub must not withdraw its consent");
        setTopology(Topology.MESH).orThrow();
        advertise(1, OFFICE).orThrow();
        assertFalse(member(1).isHub(), "a node that withdraws its consent must stop being a hub");
        advertise(1, POOL).orThrow();
        setHub(1, true).orThrow();
        setHub(1, false).orThrow();
        assertFalse(member(1).isHub());
        assertNull(netmap().topology(), "the default topology must be omitted from the netmap");
    }

    @Test
    void managerIsHubByDefault() {
        TokenId token = machine.token(2, NodeRole.MGMT, 0);
        ManagerEndpoints services =
                new ManagerEndpoints("m:7443", "m:7800", FeatureLevels.LATEST, TestStateMachine.MANAGER_KEY);
        machine.commit(TestStateMachine.joinNode(token, 3, NodeRole.MGMT, services));
        assertTrue(member(3).isHub());
        setHub(3, false).orThrow();
        assertFalse(member(3).isHub());
    }

    @Test
    void subnetIsRoutedOnlyWhenAdvertisedAndApproved() {
        assertEquals(ProblemType.INVALID, reasonOf(approve(1, OFFICE)));
        advertise(1, OFFICE, LAB).orThrow();
        assertNull(member(1).routes());
        approve(1, OFFICE).orThrow();
        assertEquals(List.of(OFFICE), member(1).routes());
        advertise(1, LAB).orThrow();
        assertNull(member(1).routes(), "a route that is no longer advertised must lose its approval");
    }

    @Test
    void overlappingRoutesRequireSameSiteFlag() {
        advertise(1, OFFICE, LAB).orThrow();
        advertise(2, OFFICE, LAB, Prefix.parse("192.168.7.128/25")).orThrow();
        approve(1, OFFICE).orThrow();
        assertEquals(ProblemType.ADDRESS_TAKEN, reasonOf(approve(2, OFFICE)));
        machine.commit(new ApproveRoutes(NodeId.of(2), List.of(LAB, Prefix.parse("192.168.7.128/25")), true));
        machine.commit(new RemoveNode(NodeId.of(1), "gone"));
        approve(2, OFFICE).orThrow();
    }

    @Test
    void rejectsPoolOverlappingOrNonRoutableSubnet() {
        for (String invalid : List.of(
                "10.0.0.0/25", "10.0.0.0/8", "127.1.0.0/16", "169.254.7.0/24", "224.0.0.0/8", "fe80::/64", "::1/128")) {
            assertEquals(ProblemType.INVALID, reasonOf(advertise(1, Prefix.parse(invalid))), invalid);
        }
        assertEquals(ProblemType.INVALID, reasonOf(advertise(1, OFFICE, OFFICE)));
        advertise(1, OFFICE, Prefix.parse("fd11::/48")).orThrow();
    }

    @Test
    void exitNodesDoNotConflictWithEachOtherOrPools() {
        Prefix[] defaultRoutes = {Prefix.parse("0.0.0.0/0"), Prefix.parse("::/0")};
        advertise(1, defaultRoutes).orThrow();
        advertise(2, defaultRoutes).orThrow();
        approve(1, defaultRoutes).orThrow();
        approve(2, defaultRoutes[0]).orThrow();
        assertEquals(List.of(defaultRoutes), member(1).routes());
        assertEquals(List.of(defaultRoutes[0]), member(2).routes());
        machine.commit(new AddPool(Prefix.parse("192.168.0.0/16")));
    }

    @Test
    void rejectsPoolThatOverlapsApprovedRoute() {
        advertise(1, OFFICE).orThrow();
        approve(1, OFFICE).orThrow();
        machine.assertRejects(ProblemType.ADDRESS_TAKEN, SYSTEM, new AddPool(Prefix.parse("192.168.0.0/16")));
    }

    @Test
    void peerCannotAdvertiseForOthersOrApproveRoutes() {
        machine.assertRejects(
                ProblemType.NOT_ALLOWED, peerActor(2), new AdvertiseRoutes(NodeId.of(1), List.of(OFFICE)));
        machine.assertRejects(ProblemType.NOT_ALLOWED, peerActor(1), new ApproveRoutes(NodeId.of(1), List.of()));
    }

    @Test
    void keyAgeResetsOnlyWhenMainKeyIsPublished() {
        assertEquals(machine.node(1).joined(), machine.node(1).keysValidSince());
        NodeId node = NodeId.of(1);
        machine.now = machine.now.plus(Duration.ofDays(1));
        machine.commit(new RotateNodeKey(node));
        machine.commit(peerActor(1), new PublishKey(node, InterfaceSlot.SPARE, TestStateMachine.key(71)));
        assertEquals(machine.node(1).joined(), machine.node(1).keysValidSince());
        machine.commit(new AdvanceRotation(node, KeyRotationPhase.MOVE_OUT, false));
        machine.commit(peerActor(1), new PublishKey(node, InterfaceSlot.MAIN, TestStateMachine.key(72)));
        assertEquals(machine.now, machine.node(1).keysValidSince());
    }
}
