package io.wgfabric.core.internal.devices;

import static io.wgfabric.core.internal.state.TestStateMachine.ADMIN;
import static io.wgfabric.core.internal.state.TestStateMachine.SYSTEM;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.devices.DeviceCommands.AddDevice;
import io.wgfabric.core.internal.devices.DeviceCommands.ImportServer;
import io.wgfabric.core.internal.devices.DeviceCommands.RenewDevice;
import io.wgfabric.core.internal.devices.DeviceCommands.SetGateways;
import io.wgfabric.core.internal.ipam.IpamCommands.ReleaseAddress;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RenameNode;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.ApproveRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.SetHub;
import io.wgfabric.core.internal.state.ClusterStateFixtures;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.core.internal.state.SecretNames;
import io.wgfabric.core.internal.state.TestStateMachine;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DeviceHandlerTest {
    private static final Bytes SEALED = Bytes.parseHex("01");
    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24", "fd00::/64");
    private final int sealingGeneration = machine.state.keyring().sealing().generation();

    @BeforeEach
    void setUp() {
        machine.joinManager(machine.token(1, NodeRole.MGMT, 1), 1).orThrow();
        machine.commit(setGateways(100, 51_822));
    }

    private Command setGateways(int key, int port) {
        var settings = new GatewaySettings(TestStateMachine.key(key), "vpn", port, List.of());
        return new SetGateways(settings, List.of(NodeId.of(1)), sealingGeneration, SEALED, false);
    }

    private Command importServer(int key, int port, DeviceSpec... devices) {
        var settings = new GatewaySettings(TestStateMachine.key(key), "vpn", port, List.of(Address.parse("10.8.0.1")));
        List<Prefix> pools = List.of(Prefix.parse("10.8.0.0/24"));
        return new ImportServer(
                settings, List.of(NodeId.of(1)), sealingGeneration, SEALED, pools, List.of(), List.of(devices));
    }

    private static DeviceSpec device(int number, String... addressesAndRoutes) {
        return new DeviceSpec(
                NodeId.of(number),
                new NodeName("d" + number),
                TestStateMachine.key(number),
                Stream.of(addressesAndRoutes)
                        .filter(text -> !text.contains("/"))
                        .map(Address::parse)
                        .toList(),
                new TreeSet<>(List.of("requested")),
                Stream.of(addressesAndRoutes)
                        .filter(text -> text.contains("/"))
                        .map(Prefix::parse)
                        .toList(),
                false,
                Duration.ofDays(1),
                SEALED,
                null);
    }

    private Command add(DeviceSpec device) {
        return add(null, device);
    }

    private Command add(@Nullable TokenId token, DeviceSpec device) {
        return new AddDevice(token, device, sealingGeneration, false);
    }

    private void assertRejected(ProblemType reason, Actor actor, Command command) {
        FabricState before = machine.state;
        assertEquals(reason, TestStateMachine.reasonOf(machine.apply(actor, command)));
        assertEquals(before, ClusterStateFixtures.withoutBookkeeping(machine.state, before));
    }

    @Test
    void deviceGetsAddressPerFamilyAndRemovalDeletesItsPsk() {
        machine.commit(ADMIN, add(device(2)));
        assertEquals("[10.0.0.3, fd00::2]", machine.node(2).addresses().toString());
        assertTrue(machine.state.keyring().secrets().containsKey(SecretNames.devicePsk(NodeId.of(2))));
        assertRejected(ProblemType.INVALID, ADMIN, new RotateNodeKey(NodeId.of(2)));
        machine.commit(ADMIN, new RemoveNode(NodeId.of(2), "lost"));
        assertEquals(
                Set.of(SecretNames.GATEWAY_KEY),
                machine.state.keyring().secrets().keySet());
    }

    @Test
    void ipv4OnlyDeviceGetsNoIpv6AndMustNotNeedIt() {
        Function<DeviceSpec, Command> add = device -> new AddDevice(null, device, sealingGeneration, true);
        machine.commit(ADMIN, add.apply(device(2, "192.168.7.0/24")));
        assertEquals("[10.0.0.3]", machine.node(2).addresses().toString());
        assertRejected(ProblemType.INVALID, ADMIN, add.apply(device(3, "fd07::/64")));

        var settings = new GatewaySettings(TestStateMachine.key(100), "2001:db8::1", 51_822, List.of());
        machine.commit(new SetGateways(settings, List.of(NodeId.of(1)), sealingGeneration, null, true));
        assertRejected(ProblemType.INVALID, ADMIN, add.apply(device(3)));
        machine.commit(ADMIN, add(device(3, "fd07::/64")));
    }

    @Test
    void renewalCountsFromNowAndCanRemoveTheExpiry() {
        machine.commit(ADMIN, add(device(2)));
        machine.now = machine.now.plusMillis(3_600_123);

        machine.commit(ADMIN, new RenewDevice(NodeId.of(2), Duration.ofDays(7)));
        assertEquals(machine.now.plus(Duration.ofDays(7)), machine.node(2).expires());
        assertEquals(machine.state, StateCodec.decodeState(StateCodec.encode(machine.state)));

        machine.commit(ADMIN, new RenewDevice(NodeId.of(2), null));
        assertNull(machine.node(2).expires());
    }

    @Test
    void renewalRequiresUnexpiredDeviceAndBoundedLifetime() {
        machine.commit(ADMIN, add(device(2)));
        assertRejected(ProblemType.INVALID, ADMIN, new RenewDevice(NodeId.of(1), Duration.ofDays(1)));
        assertRejected(ProblemType.INVALID, ADMIN, new RenewDevice(NodeId.of(2), Duration.ZERO));
        assertRejected(ProblemType.INVALID, ADMIN, new RenewDevice(NodeId.of(2), Duration.ofSeconds(Long.MAX_VALUE)));
        machine.now = machine.now.plus(Duration.ofDays(1));
        machine.assertRejects(ProblemType.NODE_WRONG_STATE, ADMIN, new RenewDevice(NodeId.of(2), null));
    }

    @Test
    void gatewayCannotMoveItsOwnInterfacesToTheDevicesPort() {
        Node gateway = machine.node(1);
        IntFunction<Command> moveTo = port -> new UpdateNode(
                gateway.id(), new NodeEndpoints(gateway.endpoints().addresses(), port, port + 1), gateway.services());
        machine.assertRejects(ProblemType.INVALID, SYSTEM, moveTo.apply(51_821));
        machine.assertRejects(ProblemType.INVALID, SYSTEM, moveTo.apply(51_822));
        machine.commit(moveTo.apply(51_823));
    }

    @Test
    void tokenHolderCannotChooseTagsRoutesOrAddresses() {
        TokenId token = machine.token(2, NodeRole.DEVICE, 1);
        Actor holder = new Actor(Actor.Kind.TOKEN, token.text(), "");
        assertRejected(ProblemType.NOT_ALLOWED, holder, add(device(2)));
        assertRejected(ProblemType.NOT_ALLOWED, holder, add(token, device(2, "192.168.7.0/24")));
        assertRejected(ProblemType.NOT_ALLOWED, holder, add(token, device(2, "10.0.0.77")));
        assertRejected(ProblemType.TOKEN_WRONG_ROLE, holder, TestStateMachine.joinNode(token, 2, NodeRole.PEER));
        machine.commit(holder, add(token, device(2)));
        assertEquals(Set.of(), machine.node(2).tags());
        assertRejected(ProblemType.TOKEN_USED_UP, holder, add(token, device(3)));
    }

    @Test
    void gatewayKeyAddressAndNameCannotBeTaken() {
        assertRejected(ProblemType.KEY_TAKEN, ADMIN, add(device(100)));
        assertRejected(ProblemType.ADDRESS_TAKEN, ADMIN, add(device(2, "10.0.0.2")));
        assertRejected(ProblemType.ADDRESS_TAKEN, ADMIN, new ReleaseAddress(Address.parse("10.0.0.2")));
        assertRejected(ProblemType.NAME_TAKEN, ADMIN, new RenameNode(NodeId.of(1), GatewaySettings.RESERVED_NAME));
        assertRejected(ProblemType.INVALID, SYSTEM, setGateways(101, 51_822));
    }

    @Test
    void importIsAtomicAndNeverDisconnectsExistingDevices() {
        assertRejected(ProblemType.INVALID, ADMIN, importServer(101, 51_820, device(2, "10.8.0.2")));
        assertRejected(
                ProblemType.ADDRESS_TAKEN,
                ADMIN,
                importServer(101, 51_900, device(2, "10.8.0.2"), device(3, "10.8.0.2")));
        machine.commit(ADMIN, importServer(101, 51_900, device(2, "10.8.0.2")));
        assertEquals("[10.8.0.2]", machine.node(2).addresses().toString());
        assertRejected(ProblemType.INVALID, ADMIN, importServer(102, 51_900, device(3, "10.8.0.3")));
    }

    private Command useGateways(boolean force, int... nodes) {
        GatewaySettings settings = new GatewaySettings(TestStateMachine.key(100), "vpn", 51_822, List.of());
        return new SetGateways(
                settings, IntStream.of(nodes).mapToObj(NodeId::of).toList(), sealingGeneration, null, force);
    }

    private void addHub(int number, String... routes) {
        machine.join(machine.token(number, NodeRole.PEER, 1), number).orThrow();
        List<Prefix> approved = Stream.of(routes).map(Prefix::parse).toList();
        machine.commit(new AdvertiseRoutes(
                NodeId.of(number),
                Stream.concat(approved.stream(), Stream.of(Prefix.parse("10.0.0.0/24")))
                        .toList()));
        machine.commit(new SetHub(NodeId.of(number), true));
        machine.commit(new ApproveRoutes(NodeId.of(number), approved, false));
    }

    @Test
    void everyWayToRemoveAGatewayThatDevicesUseIsRejected() {
        addHub(5);
        machine.commit(ADMIN, useGateways(false, 5));
        machine.commit(ADMIN, add(device(2)));
        assertRejected(ProblemType.INVALID, ADMIN, useGateways(false));
        machine.commit(ADMIN, useGateways(false, 5, 1));

        assertRejected(ProblemType.INVALID, ADMIN, useGateways(false, 1));
        assertRejected(ProblemType.INVALID, ADMIN, new SetHub(NodeId.of(5), false));
        assertRejected(ProblemType.INVALID, ADMIN, new RemoveNode(NodeId.of(5), ""));
        assertEquals(
                ProblemType.INVALID,
                TestStateMachine.reasonOf(machine.apply(SYSTEM, new AdvertiseRoutes(NodeId.of(5), List.of()))));

        machine.commit(ADMIN, useGateways(true, 1));
        machine.commit(ADMIN, new RemoveNode(NodeId.of(5), ""));
        assertRejected(ProblemType.INVALID, ADMIN, setGateways(100, 51_900));
    }

    @Test
    void newGatewayMustBeAnExitNodeLikeTheOthers() {
        addHub(5, "0.0.0.0/0", "::/0");
        addHub(6, "0.0.0.0/0");
        addHub(7, "0.0.0.0/0", "::/0");
        machine.commit(ADMIN, useGateways(false, 5));
        machine.commit(ADMIN, add(device(2)));
        assertRejected(ProblemType.INVALID, ADMIN, useGateways(false, 5, 6));
        machine.commit(ADMIN, useGateways(false, 5, 7));
    }

    @Test
    void rejectsOverlappingRoutesOfDifferentSites() {
        machine.commit(ADMIN, add(device(2, "192.168.7.0/24")));
        for (String network : List.of("192.168.7.0/24", "192.168.0.0/16", "192.168.7.128/25")) {
            assertRejected(ProblemType.ADDRESS_TAKEN, ADMIN, add(device(3, network)));
        }
        assertRejected(ProblemType.INVALID, ADMIN, add(device(3, "0.0.0.0/0")));
        assertRejected(ProblemType.INVALID, ADMIN, add(device(3, "10.0.0.0/8")));
    }

    @Test
    void snapshotPreservesDevicesGatewaysAndStandbyRoutes() {
        machine.commit(ADMIN, add(device(2, "192.168.7.0/24")));
        machine.commit(ADMIN, add(device(3)));
        machine.commit(
                ADMIN, new ApproveRoutes(NodeId.of(3), machine.node(2).routing().approved(), true));
        assertEquals(List.of(), machine.node(3).routing().activeRoutes());
        assertEquals(machine.state, StateCodec.decodeState(StateCodec.encode(machine.state)));
    }
}
