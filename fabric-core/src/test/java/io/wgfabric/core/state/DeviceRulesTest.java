package io.wgfabric.core.state;

import static io.wgfabric.core.state.Commands.SYSTEM;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Command;
import io.wgfabric.api.DeviceSpec;
import io.wgfabric.api.GatewaySettings;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.OperatorId;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.Role;
import io.wgfabric.api.TokenId;
import io.wgfabric.core.codec.StateCodec;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DeviceRulesTest {
    private static final Actor ADMIN =
            new Actor(Actor.Kind.OPERATOR, OperatorId.of(1).text(), "");
    private static final Bytes SEALED = Bytes.parseHex("01");
    private final Commands commands = Commands.bootstrapped("10.0.0.0/24", "fd00::/64");
    private final int sealing = commands.state.keyring().sealing().generation();

    @BeforeEach
    void found() {
        commands.apply(SYSTEM, new InternalCommand.RaiseLevel(Levels.NEWEST)).orThrow();
        commands.joinManager(commands.token(1, Role.MGMT, 1), 1).orThrow();
        commands.apply(SYSTEM, server(100, 51_822)).orThrow();
    }

    private Command server(int key, int port, DeviceSpec... devices) {
        boolean imports = devices.length > 0;
        return new InternalCommand.SetGateways(
                new GatewaySettings(
                        Commands.key(key), "vpn", port, imports ? List.of(Address.parse("10.8.0.1")) : List.of()),
                List.of(NodeId.of(1)),
                sealing,
                SEALED,
                imports ? List.of(Prefix.parse("10.8.0.0/24")) : List.of(),
                List.of(devices));
    }

    /** @param where its addresses and the networks behind it */
    private static DeviceSpec device(int number, String... where) {
        return new DeviceSpec(
                NodeId.of(number),
                new NodeName("d" + number),
                Commands.key(number),
                Stream.of(where)
                        .filter(each -> !each.contains("/"))
                        .map(Address::parse)
                        .toList(),
                new TreeSet<>(List.of("asked")),
                Stream.of(where)
                        .filter(each -> each.contains("/"))
                        .map(Prefix::parse)
                        .toList(),
                false,
                Duration.ofDays(1),
                SEALED);
    }

    private Command add(DeviceSpec device) {
        return new InternalCommand.AddDevice(null, device, sealing);
    }

    private void assertRefused(Reason reason, Actor actor, Command command) {
        State before = commands.state;
        assertEquals(reason, Commands.reasonOf(commands.apply(actor, command)));
        assertEquals(before, States.asIfUnasked(commands.state, before));
    }

    @Test
    void aDeviceHasAnAddressOfEachFamily_andItsSecretGoesWithIt() {
        commands.apply(ADMIN, add(device(2))).orThrow();
        assertEquals("[10.0.0.3, fd00::2]", commands.node(2).addresses().toString());
        assertTrue(commands.state.keyring().secrets().containsKey(DeviceRules.secretOf(NodeId.of(2))));
        assertRefused(Reason.INVALID, ADMIN, new Command.RotateNodeKey(NodeId.of(2)));
        commands.apply(ADMIN, new Command.RemoveNode(NodeId.of(2), "lost")).orThrow();
        assertEquals(
                Set.of(DeviceRules.SECRET), commands.state.keyring().secrets().keySet());
    }

    @Test
    void aTokenGivesItsOwnTags_andNoNetworkOrAddress() {
        TokenId token = commands.token(2, Role.DEVICE, 1);
        Actor holder = new Actor(Actor.Kind.TOKEN, token.text(), "");
        assertRefused(Reason.NOT_ALLOWED, holder, add(device(2)));
        assertRefused(
                Reason.NOT_ALLOWED, holder, new InternalCommand.AddDevice(token, device(2, "192.168.7.0/24"), sealing));
        assertRefused(
                Reason.NOT_ALLOWED, holder, new InternalCommand.AddDevice(token, device(2, "10.0.0.77"), sealing));
        assertRefused(Reason.TOKEN_WRONG_ROLE, holder, Commands.joinNode(token, 2, Role.PEER));
        commands.apply(holder, new InternalCommand.AddDevice(token, device(2), sealing))
                .orThrow();
        assertEquals(Set.of(), commands.node(2).tags());
        assertRefused(Reason.TOKEN_USED_UP, holder, new InternalCommand.AddDevice(token, device(3), sealing));
    }

    @Test
    void nobodyGetsTheKeyOrTheAddressOfTheGateways() {
        assertRefused(Reason.KEY_TAKEN, ADMIN, add(device(100)));
        assertRefused(Reason.ADDRESS_TAKEN, ADMIN, add(device(2, "10.0.0.2")));
        assertRefused(Reason.ADDRESS_TAKEN, ADMIN, new Command.ReleaseAddress(Address.parse("10.0.0.2")));
        assertRefused(Reason.NAME_TAKEN, ADMIN, new Command.RenameNode(NodeId.of(1), GatewaySettings.RESERVED_NAME));
        assertRefused(Reason.INVALID, SYSTEM, server(101, 51_822));
    }

    @Test
    void anImportIsWholeOrNothing_andCutsNoDeviceOff() {
        assertRefused(Reason.INVALID, ADMIN, server(101, 51_820, device(2, "10.8.0.2")));
        assertRefused(Reason.ADDRESS_TAKEN, ADMIN, server(101, 51_900, device(2, "10.8.0.2"), device(3, "10.8.0.2")));
        commands.apply(ADMIN, server(101, 51_900, device(2, "10.8.0.2"))).orThrow();
        assertEquals("[10.8.0.2]", commands.node(2).addresses().toString());
        assertRefused(Reason.INVALID, ADMIN, server(102, 51_900, device(3, "10.8.0.3")));
    }

    @Test
    void networksOfTwoSitesMayNotOverlap() {
        commands.apply(ADMIN, add(device(2, "192.168.7.0/24"))).orThrow();
        for (String network : List.of("192.168.7.0/24", "192.168.0.0/16", "192.168.7.128/25")) {
            assertRefused(Reason.ADDRESS_TAKEN, ADMIN, add(device(3, network)));
        }
        assertRefused(Reason.INVALID, ADMIN, add(device(3, "0.0.0.0/0")));
        assertRefused(Reason.INVALID, ADMIN, add(device(3, "10.0.0.0/8")));
    }

    @Test
    void aSnapshotKeepsDevicesGatewaysAndStandbys() {
        commands.apply(ADMIN, add(device(2, "192.168.7.0/24"))).orThrow();
        commands.apply(ADMIN, add(device(3))).orThrow();
        commands.apply(
                        ADMIN,
                        new Command.ApproveRoutes(
                                NodeId.of(3), commands.node(2).routing().approved(), true))
                .orThrow();
        assertEquals(List.of(), commands.node(3).routing().activeRoutes());
        assertEquals(commands.state, StateCodec.decodeState(StateCodec.encode(commands.state)));
    }
}
