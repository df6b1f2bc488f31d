package io.wgfabric.core.internal.routes;

import static io.wgfabric.core.internal.state.TestStateMachine.ADMIN;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.dns.DnsUpstream;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.devices.DeviceCommands.AddDevice;
import io.wgfabric.core.internal.devices.DeviceCommands.ImportServer;
import io.wgfabric.core.internal.devices.DeviceSpec;
import io.wgfabric.core.internal.dns.DnsCommands.SetDnsUpstream;
import io.wgfabric.core.internal.identity.IdentityCommands.CreateOperator;
import io.wgfabric.core.internal.ipam.IpamCommands.AddPool;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.ApproveRoutes;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.core.internal.state.TestStateMachine;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SubnetRouteCheckerTest {
    private static final Actor OPERATOR =
            new Actor(Actor.Kind.OPERATOR, OperatorId.of(2).text(), "");
    private static final NodeId MANAGER = NodeId.of(1);
    private static final NodeId ROUTER = NodeId.of(2);

    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");
    private final int sealing = machine.state.keyring().sealing().generation();

    @BeforeEach
    void createCluster() {
        machine.joinManager(machine.token(1, NodeRole.MGMT, 1), 1).orThrow();
        machine.join(machine.token(2, NodeRole.PEER, 1), 2).orThrow();
        setAddresses(1, "172.16.0.1", "fd11::1");
        machine.commit(new CreateOperator(
                new Operator(OperatorId.of(2), "alice", OperatorRole.OPERATOR, Bytes.sha256(new byte[1]))));
        machine.commit(new SetDnsUpstream(new DnsUpstream("corp.example", List.of(Endpoint.parse("10.53.0.1:53")))));
        machine.commit(importDevices(device(3, List.of())));
    }

    private void setAddresses(int node, String... addresses) {
        var endpoints =
                new NodeEndpoints(Stream.of(addresses).map(Address::parse).toList(), 1, 2);
        machine.commit(
                new UpdateNode(NodeId.of(node), endpoints, machine.node(node).services()));
    }

    private Command importDevices(DeviceSpec device) {
        var settings = new GatewaySettings(TestStateMachine.key(100), "vpn", 51_822, List.of());
        return new ImportServer(
                settings, List.of(MANAGER), sealing, Bytes.parseHex("01"), List.of(), List.of(), List.of(device));
    }

    private static DeviceSpec device(int id, List<Prefix> routes) {
        return new DeviceSpec(
                NodeId.of(id),
                new NodeName("d" + id),
                TestStateMachine.key(id),
                List.of(),
                new TreeSet<>(),
                routes,
                false,
                null,
                null,
                null);
    }

    private boolean accepts(Actor actor, Command command) {
        FabricState before = machine.state;
        boolean accepted = machine.apply(actor, command) instanceof CommandOutcome.Accepted;
        machine.state = before;
        return accepted;
    }

    @ParameterizedTest
    @CsvSource({
        "192.168.7.0/24, operator",
        "100.65.0.0/16, operator",
        "fd22::/48, operator",
        "8.0.0.0/8, admin",
        "203.0.113.9/32, admin",
        "192.168.0.0/15, admin",
        "2001:db8::/32, admin",
        "64:ff9b::/96, admin",
        "172.16.0.0/24, admin",
        "fd11::/64, admin",
        "10.53.0.1/32, admin",
        "100.64.0.0/10, admin",
        "128.0.0.0/1, nobody",
        "32.0.0.0/3, nobody",
        "126.0.0.0/7, nobody",
        "169.0.0.0/8, nobody",
        "169.254.169.254/32, nobody",
        "239.0.0.0/8, nobody",
        "168.63.129.16/32, nobody",
        "2000::/3, nobody",
        "8000::/1, nobody",
        "fd00:ec2::254/128, nobody"
    })
    void routeRequiresTheSameRoleOnEveryPath(String route, String role) {
        List<Prefix> routes = List.of(Prefix.parse(route));
        machine.apply(TestStateMachine.peerActor(2), new AdvertiseRoutes(ROUTER, routes));
        boolean routable = !role.equals("nobody");

        for (Command command : List.of(
                new ApproveRoutes(ROUTER, routes),
                new ApproveRoutes(NodeId.of(3), routes, true),
                new AddDevice(null, device(4, routes), sealing, false))) {
            assertEquals(role.equals("operator"), accepts(OPERATOR, command), command::toString);
            assertEquals(routable, accepts(ADMIN, command), command::toString);
        }
        assertEquals(routable, accepts(ADMIN, importDevices(device(4, routes))));
        assertEquals(routable, accepts(TestStateMachine.SYSTEM, new AdvertiseRoutes(MANAGER, routes)));
    }

    @Test
    void operatorApprovesExitNodesAndTheRoutersOwnSubnet() {
        setAddresses(2, "172.16.0.2");
        List<Prefix> routes = List.of(Prefix.parse("172.16.0.0/24"), Prefix.parse("0.0.0.0/0"));
        List.of(ROUTER, MANAGER).forEach(node -> machine.commit(new AdvertiseRoutes(node, routes)));

        machine.assertRejects(ProblemType.NOT_ALLOWED, OPERATOR, new ApproveRoutes(NodeId.of(3), routes.subList(0, 1)));
        machine.commit(OPERATOR, new ApproveRoutes(ROUTER, routes));
        machine.commit(OPERATOR, new ApproveRoutes(MANAGER, routes, true));
    }

    @Test
    void poolCannotIncludeMetadataAddress() {
        Command command = new AddPool(Prefix.parse("100.100.0.0/16"));
        machine.assertRejects(ProblemType.INVALID, ADMIN, command);
    }
}
