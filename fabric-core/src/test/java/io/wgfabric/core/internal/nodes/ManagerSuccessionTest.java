package io.wgfabric.core.internal.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.NodeRoutingConfig;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.core.internal.devices.DeviceCommands.SetGateways;
import io.wgfabric.core.internal.keys.KeyCommands.RotateSigningKey;
import io.wgfabric.core.internal.managers.ManagerCommands.RecoverCluster;
import io.wgfabric.core.internal.nodes.NodeCommands.GrantTag;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RenameNode;
import io.wgfabric.core.internal.nodes.NodeCommands.TagNode;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.ApproveRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.SetTagRoutes;
import io.wgfabric.core.internal.state.TestStateMachine;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.pcollections.TreePSet;

class ManagerSuccessionTest {
    private static final Prefix SITE = Prefix.parse("192.168.7.0/24");
    private static final NodeId OLD = NodeId.of(2);

    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24", "fd00::/64");

    @BeforeEach
    void joinTwoManagersAndAPeer() {
        join(1, "m1", NodeRole.MGMT);
        join(2, "m2", NodeRole.MGMT);
        join(3, "peer", NodeRole.PEER);
        machine.commit(new TagNode(OLD, TreePSet.of("infra")));
        route(2, SITE);
    }

    private Node join(long id, String name, NodeRole role) {
        return join(machine.token(id, role, 1), id, name, role);
    }

    private Node join(@Nullable TokenId token, long id, String name, NodeRole role) {
        var base = TestStateMachine.joinNode(TokenId.of(id), id, role);
        machine.commit(new JoinNode(
                token, base.node(), role, new NodeName(name), base.keys(), base.endpoints(), base.services()));
        return machine.node(id);
    }

    private void route(long id, Prefix subnet) {
        machine.commit(new AdvertiseRoutes(NodeId.of(id), List.of(subnet)));
        machine.commit(new ApproveRoutes(NodeId.of(id), List.of(subnet), true));
    }

    private Node remove(long id) {
        Node node = machine.node(id);
        machine.commit(new RemoveNode(node.id(), "disk failure"));
        return node;
    }

    private static void assertInheritsNothing(Node node) {
        assertEquals(Set.of(), node.tags());
        assertEquals(NodeRoutingConfig.NONE, node.routing());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 29})
    void successorInheritsAddressesRoutesAndPermanentTags(int daysLater) {
        machine.commit(new GrantTag(OLD, "oncall", Duration.ofHours(1), "incident"));
        Node old = remove(2);
        machine.now = machine.now.plus(Duration.ofDays(daysLater));

        Node successor = join(4, "m2", NodeRole.MGMT);

        assertEquals(old.addresses(), successor.addresses());
        assertEquals(old.routing(), successor.routing());
        assertEquals(Set.of("infra"), successor.tags());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void successorGetsTheRouteOfATagOnlyIfItIsStillApproved(boolean stillApproved) {
        machine.commit(new SetTagRoutes("infra", List.of(SITE)));
        remove(2);
        List<Prefix> routes = stillApproved ? List.of(SITE) : List.of();
        machine.commit(new SetTagRoutes("infra", routes));

        assertEquals(routes, join(4, "m2", NodeRole.MGMT).routing().activeRoutes());
    }

    @Test
    void managerIsSucceededOnceAndOnlyUnderItsName() {
        remove(2);
        assertInheritsNothing(join(4, "m4", NodeRole.MGMT));
        machine.commit(new RenameNode(join(5, "m2", NodeRole.MGMT).id(), new NodeName("m5")));
        assertInheritsNothing(join(6, "m2", NodeRole.MGMT));
    }

    @Test
    void peersAndExpiredTombstonesHaveNoSuccessor() {
        route(3, SITE);
        remove(3);
        assertInheritsNothing(join(4, "peer", NodeRole.MGMT));
        remove(2);
        machine.now = machine.now.plus(ClusterLimits.TOMBSTONE_RETENTION);
        assertInheritsNothing(join(5, "m2", NodeRole.MGMT));
    }

    @Test
    void restoredManagerWithAnotherNameInheritsNothing() {
        remove(1);
        machine.commit(new RecoverCluster(2, NodeId.of(4), "restored"));

        assertInheritsNothing(join(null, 4, "other", NodeRole.MGMT));
    }

    @Test
    void recoveryActivatesTheStandbyRouterWhichThenStaysActive() {
        route(3, SITE);
        machine.commit(new RecoverCluster(2, NodeId.of(1), "lost"));
        assertEquals(List.of(SITE), machine.node(3).routing().activeRoutes());

        assertEquals(List.of(), join(4, "m2", NodeRole.MGMT).routing().approved(), "it may be at another site");
    }

    @Test
    void successorTakesNoAddressOrRouteThatWasAssignedMeanwhile() {
        Address address = remove(2).addresses().get(0);
        machine.now = machine.now.plus(Duration.ofDays(1));
        machine.join(tokenFor(address), 9).orThrow();
        route(3, Prefix.parse("192.168.0.0/16"));

        Node successor = join(4, "m2", NodeRole.MGMT);

        assertFalse(successor.addresses().contains(address));
        assertEquals(List.of(SITE), successor.routing().advertised());
        assertEquals(List.of(), successor.routing().approved());
    }

    private TokenId tokenFor(Address address) {
        machine.commit(machine.createTokenWithAddress(9, address));
        return TokenId.of(9);
    }

    @Test
    void successorOfAGatewayLeavesTheDevicesPortFree() {
        Node old = machine.node(2);
        machine.commit(
                new UpdateNode(OLD, new NodeEndpoints(old.endpoints().addresses(), 51_830, 51_831), old.services()));
        var settings = new GatewaySettings(TestStateMachine.key(100), "vpn", 51_820, List.of());
        machine.commit(new SetGateways(
                settings, List.of(OLD), machine.state.keyring().sealing().generation(), Bytes.of(new byte[9]), false));
        remove(2);

        Node successor = join(4, "m2", NodeRole.MGMT);

        assertTrue(successor.isGateway());
        assertEquals(51_830, successor.endpoints().mainPort());
    }

    @Test
    void successorIsNoGatewayIfDevicesWouldLoseTheInternetThere() {
        var settings = new GatewaySettings(TestStateMachine.key(100), "vpn", 51_900, List.of());
        machine.commit(new SetGateways(
                settings,
                List.of(NodeId.of(1), OLD),
                machine.state.keyring().sealing().generation(),
                Bytes.of(new byte[9]),
                false));
        remove(2);
        route(1, Prefix.parse("0.0.0.0/0"));

        assertFalse(join(4, "m2", NodeRole.MGMT).isGateway());
    }

    @Test
    void onlyManagersRemovedSinceTheCaRotationHaveASuccessor() {
        remove(2);
        machine.now = machine.now.plusSeconds(1);
        Bytes any = Bytes.of(new byte[9]);
        machine.commit(new RotateSigningKey(SigningKeyType.CA, 2, 1, any, any, any, any, 1));

        assertInheritsNothing(join(4, "m2", NodeRole.MGMT));
        assertEquals(remove(4).addresses(), join(5, "m2", NodeRole.MGMT).addresses());
    }
}
