package io.wgfabric.core.internal.membership;

import static io.wgfabric.core.internal.state.TestStateMachine.ADMIN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.dns.DnsUpstream;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.DnsRecord;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.devices.DeviceCommands.AddDevice;
import io.wgfabric.core.internal.devices.DeviceCommands.ImportServer;
import io.wgfabric.core.internal.devices.DeviceSpec;
import io.wgfabric.core.internal.dns.DnsCommands.ChangeDns;
import io.wgfabric.core.internal.dns.DnsCommands.SetDnsUpstream;
import io.wgfabric.core.internal.ipam.IpamCommands.ReserveAddress;
import io.wgfabric.core.internal.nodes.NodeCommands.ApproveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.ReleaseNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RenameNode;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.core.internal.state.ClusterStateFixtures;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import io.wgfabric.core.internal.tokens.TokenCommands.RevokeToken;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that reserved names are rejected, and that a self-chosen name grants nothing in any order of events. */
class NameGuardTest {
    private static final NodeName DB = new NodeName("db");
    private static final NodeId FIRST = NodeId.of(1);
    private static final Address ADDRESS = Address.parse("10.0.0.99");

    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");
    private final TokenId guests = machine.token(1, NodeRole.PEER, 0);

    NameGuardTest() {
        machine.joinManager(machine.token(2, NodeRole.MGMT, 1), 100).orThrow();
        machine.commit(importDevices());
    }

    static List<Command> references() {
        var groups = new TreeMap<>(Map.of("staff", List.of(PolicySelector.parse("node:db"))));
        return List.of(
                allow("node:db"),
                new SetPolicy(new AccessPolicy(groups, List.of(), List.of())),
                new ReserveAddress(ADDRESS, DB),
                addRecord(new NodeName("orders"), "db"));
    }

    private static Command allow(String source) {
        AccessRule rule = new AccessRule(List.of(PolicySelector.parse(source)), List.of(PolicySelector.ANY), null);
        return new SetPolicy(new AccessPolicy(new TreeMap<>(), List.of(rule), List.of()));
    }

    private static Command addRecord(NodeName name, String target) {
        return new ChangeDns(null, List.of(new DnsRecord(name, target)), List.of());
    }

    private CreateToken createToken(NodeRole role, @Nullable NodeName name, boolean approval) {
        TokenId id = TokenId.of(machine.state.tokens().size() + 1L);
        boolean ephemeral = role == NodeRole.PEER;
        return new CreateToken(
                id,
                role,
                null,
                Duration.ofHours(1),
                0,
                new TreeSet<>(),
                null,
                ephemeral,
                approval,
                null,
                name,
                null,
                null,
                null,
                null);
    }

    private TokenId token(NodeRole role, @Nullable NodeName name, boolean approval) {
        CreateToken create = createToken(role, name, approval);
        machine.commit(create);
        return create.token();
    }

    private static Command join(TokenId token, int node, NodeName name) {
        return new JoinNode(
                token, NodeId.of(node), NodeRole.PEER, name, TestStateMachine.keys(node), NodeEndpoints.NONE, null);
    }

    private static DeviceSpec device(NodeName name) {
        return new DeviceSpec(
                NodeId.of(50),
                name,
                TestStateMachine.key(50),
                List.of(),
                new TreeSet<>(),
                List.of(),
                false,
                null,
                null,
                null);
    }

    private Command addDevice(@Nullable TokenId token, NodeName name) {
        return new AddDevice(
                token, device(name), machine.state.keyring().sealing().generation(), false);
    }

    private Command importDevices(DeviceSpec... devices) {
        return new ImportServer(
                new GatewaySettings(TestStateMachine.key(99), "vpn", 51_822, List.of()),
                List.of(NodeId.of(100)),
                machine.state.keyring().sealing().generation(),
                Bytes.parseHex("01"),
                List.of(),
                List.of(),
                List.of(devices));
    }

    private void assertImportRenames(NodeName name) {
        machine.commit(importDevices(device(name)));
        assertEquals(new NodeName(name + "-2"), machine.node(50).name());
    }

    /** Asserts that a command is rejected and changes nothing, which includes the uses of tokens. */
    private void assertRejected(ProblemType reason, Command command) {
        FabricState before = machine.state;
        machine.assertRejects(reason, TestStateMachine.SYSTEM, command);
        assertEquals(before, ClusterStateFixtures.withoutBookkeeping(machine.state, before));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"localhost", "ip6-localhost", "wpad", "isatap", "2130706433", "0x7f000001", "n-0000000000009"})
    void rejectsReservedNameEverywhere(String text) {
        NodeName name = new NodeName(text);
        machine.commit(join(guests, 1, DB));

        List.of(
                        join(guests, 2, name),
                        new RenameNode(FIRST, name),
                        addDevice(null, name),
                        createToken(NodeRole.PEER, name, false),
                        new ReserveAddress(ADDRESS, name),
                        addRecord(name, "192.0.2.9"),
                        new ChangeDns("vpn." + text, List.of(), List.of()),
                        new SetDnsUpstream(new DnsUpstream(text, List.of(Endpoint.parse("192.0.2.9:53")))))
                .forEach(command -> assertRejected(ProblemType.INVALID, command));
        assertImportRenames(name);
        machine.commit(join(guests, 2, new NodeName(text + "-1")));
    }

    @ParameterizedTest
    @MethodSource("references")
    void nameNeedsApprovalBeforeReferenceAndStaysProtectedAfterRemoval(Command reference) {
        machine.commit(join(guests, 1, DB));
        assertRejected(ProblemType.NODE_WRONG_STATE, reference);
        machine.assertRejects(ProblemType.NOT_ALLOWED, TestStateMachine.peerActor(1), new ApproveNode(FIRST));
        machine.commit(ADMIN, new ApproveNode(FIRST));
        machine.commit(reference);

        machine.commit(new RemoveNode(FIRST, "lost"));

        assertRejected(ProblemType.NOT_ALLOWED, join(guests, 2, DB));
        assertRejected(ProblemType.NOT_ALLOWED, addDevice(token(NodeRole.DEVICE, null, false), DB));
        assertImportRenames(DB);
        machine.commit(join(token(NodeRole.PEER, DB, false), 2, new NodeName("localhost")));
        assertEquals(DB, machine.node(2).name());
        assertTrue(machine.node(2).isActive());
    }

    @Test
    void assignedNameStaysProtectedWithoutAReference() {
        NodeName host = new NodeName("host");
        NodeName renamed = new NodeName("old-db");
        machine.commit(join(guests, 1, host));
        machine.commit(new RenameNode(FIRST, DB));
        machine.commit(new RenameNode(FIRST, renamed));
        machine.commit(new RemoveNode(FIRST, "reinstallation"));

        assertRejected(ProblemType.NOT_ALLOWED, join(guests, 2, DB));
        assertRejected(ProblemType.NOT_ALLOWED, join(guests, 2, renamed));
        machine.commit(join(guests, 2, host));
        machine.commit(join(token(NodeRole.PEER, DB, false), 3, DB));
    }

    @Test
    @Tag("slow")
    void oldestFormerNameLosesItsProtectionAboveTheLimit() {
        machine.commit(join(guests, 1, DB));
        machine.commit(new ApproveNode(FIRST));
        for (int i = 0; i <= ClusterLimits.MAX_FORMER_NAMES; i++) {
            machine.commit(new RenameNode(FIRST, new NodeName("db-" + i)));
        }

        assertRejected(ProblemType.NOT_ALLOWED, join(guests, 2, new NodeName("db-0")));
        machine.commit(join(guests, 2, DB));
    }

    @Test
    void nameIsProtectedWhilePolicyCanBeReverted() {
        machine.commit(allow("node:db"));

        for (int i = 0; i < ClusterLimits.MAX_POLICY_VERSIONS; i++) {
            assertRejected(ProblemType.NOT_ALLOWED, join(guests, 2, DB));
            machine.commit(allow("tag:db"));
        }
        machine.commit(join(guests, 2, DB));
    }

    @Test
    void tokenProtectsItsNameAndAssignsItToDevice() {
        TokenId token = token(NodeRole.DEVICE, DB, false);

        assertRejected(ProblemType.NOT_ALLOWED, join(guests, 1, DB));
        machine.commit(addDevice(token, new NodeName("phone")));

        assertEquals(DB, machine.node(50).name());
        assertFalse(machine.node(50).isSelfNamed());
    }

    @Test
    void pendingNodeGetsProtectedNameOnlyByApproval() {
        machine.commit(new ReserveAddress(ADDRESS, DB));
        TokenId token = token(NodeRole.PEER, null, true);
        machine.commit(join(token, 1, DB));
        assertRejected(ProblemType.NODE_WRONG_STATE, new RenameNode(FIRST, new NodeName("guest")));

        machine.commit(new RevokeToken(token, true));
        machine.commit(allow("node:db"));
        machine.commit(new ReleaseNode(FIRST));
        assertTrue(machine.node(1).isPending());

        machine.commit(new ApproveNode(FIRST));
        assertTrue(machine.node(1).isActive());
        assertFalse(machine.node(1).isSelfNamed());
    }

    @Test
    void quarantinedNodeCannotAcquireReference() {
        machine.commit(join(guests, 1, DB));
        machine.commit(new QuarantineNode(FIRST, "suspicious", Duration.ofMinutes(1)));

        assertRejected(ProblemType.NODE_WRONG_STATE, allow("node:db"));
    }

    @Test
    void ephemeralReplacementDoesNotInheritPrivilegedAddress() {
        TokenId token = token(NodeRole.PEER, null, false);
        machine.commit(join(token, 1, DB));
        Address address = machine.node(1).addresses().get(0);
        machine.commit(allow(address.toString()));
        machine.commit(new RemoveNode(FIRST, "offline"));

        machine.commit(join(token, 2, DB));

        assertTrue(machine.node(2).isSelfNamed());
        assertNotEquals(address, machine.node(2).addresses().get(0));
    }
}
