package io.wgfabric.core.internal.ipam;

import static io.wgfabric.core.internal.state.TestStateMachine.ADMIN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.devices.DeviceCommands.AddDevice;
import io.wgfabric.core.internal.devices.DeviceCommands.SetGateways;
import io.wgfabric.core.internal.devices.DeviceSpec;
import io.wgfabric.core.internal.ipam.IpamCommands.AddPool;
import io.wgfabric.core.internal.ipam.IpamCommands.ReleaseAddress;
import io.wgfabric.core.internal.ipam.IpamCommands.RemovePool;
import io.wgfabric.core.internal.ipam.IpamCommands.ReserveAddress;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.SetHub;
import io.wgfabric.core.internal.state.TestStateMachine;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PoolRemovalTest {
    private static final Prefix FIRST = Prefix.parse("10.0.0.0/24");
    private static final Prefix POOL = Prefix.parse("10.8.0.0/24");
    private static final Address ADDRESS = POOL.at(2);
    private static final Command REMOVE = new RemovePool(POOL);

    private final TestStateMachine machine = TestStateMachine.bootstrapped(FIRST.toString());

    @BeforeEach
    void setUp() {
        machine.joinManager(machine.token(1, NodeRole.MGMT, 1), 1).orThrow();
        machine.commit(new AddPool(POOL));
    }

    @Test
    void leaseTokenAndReservationBlockRemovalButCooldownDoesNot() {
        machine.commit(new ReserveAddress(ADDRESS, new NodeName("db")));
        assertInUse("address 10.8.0.2 is reserved; release it");
        machine.commit(new ReleaseAddress(ADDRESS));
        machine.commit(machine.createTokenWithAddress(2, ADDRESS));
        assertInUse("address 10.8.0.2 is reserved for token");
        machine.join(TokenId.of(2), 2).orThrow();
        assertInUse("node node2 has an address");
        machine.commit(new RemoveNode(NodeId.of(2), "gone"));

        assertEquals(
                List.of(new Event.PoolRemoved(POOL)),
                machine.apply(ADMIN, REMOVE).orThrow().events());

        assertEquals(List.of(FIRST), cluster().pools());
        assertEquals(machine.state, StateCodec.decodeState(StateCodec.encode(machine.state)));
        machine.assertRejects(ProblemType.ADDRESS_UNKNOWN, ADMIN, REMOVE);
    }

    @Test
    void gatewaysAreResetOnceNoDeviceExistsAndTheSameDevicesCanReturn() {
        setGateways();
        addDevice(2, ADDRESS);
        addDevice(3, FIRST.at(9));
        assertInUse("device d2 has an address");
        machine.commit(new RemoveNode(NodeId.of(2), "undo"));
        assertInUse("devices reach the gateways at 10.8.0.1");
        machine.commit(new RemoveNode(NodeId.of(3), "undo"));

        machine.commit(ADMIN, REMOVE);

        assertNull(cluster().gateways());
        assertFalse(machine.node(1).isGateway());
        assertEquals(Map.of(), machine.state.keyring().secrets());
        assertEquals(Map.of(), machine.state.addresses().reserved());
        machine.commit(new AddPool(POOL));
        setGateways();
        addDevice(2, ADDRESS);
    }

    @Test
    void hubKeepsItsRoleAndStopsAdvertisingThePool() {
        NodeId hub = NodeId.of(2);
        machine.join(machine.token(2, NodeRole.PEER, 1), 2).orThrow();
        machine.commit(new AdvertiseRoutes(hub, List.of(POOL)));
        machine.commit(new SetHub(hub, true));
        assertInUse("hub node2 advertises no other pool");
        machine.commit(new AdvertiseRoutes(hub, List.of(FIRST, POOL)));

        machine.commit(ADMIN, REMOVE);

        assertTrue(machine.node(2).isHub());
        assertEquals(List.of(FIRST), machine.node(2).routing().advertised());
    }

    @Test
    void requiresAnotherPool() {
        TestStateMachine empty = TestStateMachine.bootstrapped(POOL.toString());
        empty.assertRejects(ProblemType.INVALID, ADMIN, REMOVE);
    }

    private void assertInUse(String reason) {
        String message = TestStateMachine.messageOf(machine.apply(ADMIN, REMOVE));
        assertTrue(message.startsWith("cannot remove pool 10.8.0.0/24: " + reason), message);
    }

    private Cluster cluster() {
        return Objects.requireNonNull(machine.state.cluster());
    }

    private int sealing() {
        return machine.state.keyring().sealing().generation();
    }

    private void setGateways() {
        var settings = new GatewaySettings(TestStateMachine.key(100), "vpn", 51_822, List.of(POOL.at(1)));
        machine.commit(ADMIN, new SetGateways(settings, List.of(NodeId.of(1)), sealing(), Bytes.parseHex("01"), false));
    }

    private void addDevice(int number, Address address) {
        var device = new DeviceSpec(
                NodeId.of(number),
                new NodeName("d" + number),
                TestStateMachine.key(number),
                List.of(address),
                new TreeSet<>(),
                List.of(),
                false,
                null,
                null,
                null);
        machine.commit(ADMIN, new AddDevice(null, device, sealing(), false));
    }
}
