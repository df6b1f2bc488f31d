package io.wgfabric.core.internal.services;

import static io.wgfabric.core.internal.state.TestStateMachine.SYSTEM;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.DnsRecord;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.dns.DnsCommands.ChangeDns;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RenameNode;
import io.wgfabric.core.internal.nodes.NodeCommands.TagNode;
import io.wgfabric.core.internal.replica.ReplicatedStateView;
import io.wgfabric.core.internal.services.ServiceCommands.RemoveService;
import io.wgfabric.core.internal.services.ServiceCommands.SetNodeServices;
import io.wgfabric.core.internal.services.ServiceCommands.SetService;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.netmap.NetmapFactory;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.pcollections.TreePSet;

/** Tests which nodes a service can list, who learns of them, and who may have its name. */
class ServiceCommandsTest {
    private static final NodeName ORDERS = new NodeName("orders");
    private static final NodeId REPLICA = NodeId.of(1);
    private static final TokenId TAGGED = TokenId.of(1);
    private static final Command LIST_REPLICA = new SetNodeServices(REPLICA, List.of(ORDERS));

    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");
    private final TokenId untagged = machine.token(2, NodeRole.PEER, 0);

    ServiceCommandsTest() {
        machine.commit(TestStateMachine.createOwnedToken(1, null, null, "app"));
        machine.join(TAGGED, 1).orThrow();
        machine.commit(new SetService(ORDERS, "app"));
        machine.commit(LIST_REPLICA);
    }

    private static Command join(TokenId token, int node, NodeName name) {
        return new JoinNode(
                token, NodeId.of(node), NodeRole.PEER, name, TestStateMachine.keys(node), NodeEndpoints.NONE, null);
    }

    private static Command addRecord(NodeName name) {
        return new ChangeDns(null, List.of(new DnsRecord(name, "192.0.2.1")), List.of());
    }

    static List<Command> revocations() {
        return List.of(
                new TagNode(REPLICA, new TreeSet<>()),
                new QuarantineNode(REPLICA, "test", null),
                new SetService(ORDERS, "other"),
                new RemoveService(ORDERS));
    }

    @ParameterizedTest
    @MethodSource("revocations")
    void revocationRemovesTheReplicaAndALateCommandDoesNotRestoreIt(Command revocation) {
        assertEquals(List.of(ORDERS), machine.node(1).routing().services());
        machine.commit(revocation);
        assertEquals(List.of(), machine.node(1).routing().services());
        machine.commit(LIST_REPLICA);
        assertEquals(List.of(), machine.node(1).routing().services());
    }

    @Test
    void nodeCannotListItself() {
        machine.assertRejects(ProblemType.NOT_ALLOWED, TestStateMachine.peerActor(1), LIST_REPLICA);
    }

    @Test
    void serviceSharesItsNameWithNothing() {
        var printer = new NodeName("printer");
        machine.commit(addRecord(printer));
        for (Command conflict : List.of(
                join(untagged, 2, ORDERS),
                new RenameNode(REPLICA, ORDERS),
                addRecord(ORDERS),
                new SetService(printer, "app"),
                new SetService(machine.node(1).name(), "app"))) {
            machine.assertRejects(ProblemType.NAME_TAKEN, SYSTEM, conflict);
        }
        machine.assertRejects(ProblemType.INVALID, SYSTEM, new SetService(new NodeName("wpad"), "app"));
        machine.assertRejects(ProblemType.INVALID, SYSTEM, new SetService(ORDERS, ""));
        machine.commit(new RemoveService(ORDERS));
        machine.assertRejects(ProblemType.NOT_ALLOWED, SYSTEM, join(untagged, 2, ORDERS));
    }

    @Test
    void onlyReplicasGetASuffix() {
        NodeName taken = machine.node(1).name();
        machine.commit(join(TAGGED, 2, ORDERS));
        machine.commit(join(TAGGED, 3, taken));
        assertEquals("orders-000002", machine.node(2).name().text());
        assertEquals("node1-000003", machine.node(3).name().text());
        machine.assertRejects(ProblemType.NAME_TAKEN, SYSTEM, join(untagged, 4, taken));
    }

    @Test
    void netmapRevealsAServiceOnlyWithAVisibleReplica() {
        machine.join(untagged, 2).orThrow();
        machine.commit(TestStateMachine.allow("tag:client", "tag:app"));
        assertFalse(netmapOf(2).contains("orders"));
        machine.commit(new TagNode(NodeId.of(2), TreePSet.singleton("client")));
        assertTrue(netmapOf(2).contains("orders"));
    }

    private String netmapOf(int node) {
        var factory = new NetmapFactory(new ReplicatedStateView(machine.state));
        return Json.mapper()
                .writeValueAsString(
                        factory.netmap(factory.audienceOf(NodeId.of(node)).orElseThrow()));
    }
}
