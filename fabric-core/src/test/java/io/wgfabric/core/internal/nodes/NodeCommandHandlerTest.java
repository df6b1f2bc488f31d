package io.wgfabric.core.internal.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.Address;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.ipam.IpamCommands.ReserveAddress;
import io.wgfabric.core.internal.nodes.NodeCommands.ApproveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RenameNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RenewNode;
import io.wgfabric.core.internal.nodes.NodeCommands.TagNode;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests renaming and tagging nodes, and renewing a node that was offline for a long time. */
class NodeCommandHandlerTest {
    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.80.0.0/24");
    private TokenId token = TokenId.of(1);

    @BeforeEach
    void joinTwoPeers() {
        token = machine.token(1, NodeRole.PEER, 0);
        machine.join(token, 1).orThrow();
        machine.join(token, 2).orThrow();
    }

    private ProblemType rejectionReason(Command command) {
        return TestStateMachine.reasonOf(machine.apply(TestStateMachine.SYSTEM, command));
    }

    private static RenameNode rename(long node, String name) {
        return new RenameNode(NodeId.of(node), new NodeName(name));
    }

    @Test
    void renameMovesReservationsAndFreesOldName() {
        Address address = machine.node(1).addresses().get(0);
        machine.commit(new ApproveNode(NodeId.of(1)));
        machine.commit(new ReserveAddress(address, new NodeName("node1")));
        machine.commit(rename(1, "web-1"));

        assertEquals(address, machine.node(1).addresses().get(0));
        assertEquals(machine.node(1), machine.state.find(new NodeName("web-1")).orElseThrow());
        assertTrue(machine.state.find(new NodeName("node1")).isEmpty());
        assertEquals(ProblemType.ADDRESS_TAKEN, rejectionReason(new ReserveAddress(address, new NodeName("node1"))));
        machine.commit(rename(2, "node1"));
    }

    @Test
    void rejectsRenameToTakenOrReservedName() {
        assertEquals(ProblemType.NAME_TAKEN, rejectionReason(rename(1, "node2")));
        assertEquals(ProblemType.INVALID, rejectionReason(rename(1, NodeId.of(2).text())));
        assertEquals(ProblemType.NODE_UNKNOWN, rejectionReason(rename(3, "web-1")));
        machine.commit(new ReserveAddress(Address.parse("10.80.0.99"), new NodeName("db-1")));
        assertEquals(ProblemType.ADDRESS_TAKEN, rejectionReason(rename(1, "db-1")));
        machine.commit(rename(1, "node1"));
    }

    @Test
    void onlyReplacementOfEphemeralNodeInheritsItsAddress() {
        CreateToken template = machine.createToken(7, NodeRole.PEER, 0);
        machine.commit(new CreateToken(
                template.token(),
                NodeRole.PEER,
                null,
                template.ttl(),
                0,
                template.tags(),
                null,
                true,
                false,
                null,
                null,
                null,
                null,
                null,
                null));
        machine.join(template.token(), 5).orThrow();
        Address address = machine.node(5).addresses().get(0);
        machine.commit(new RemoveNode(NodeId.of(5), "gone"));
        machine.join(token, 6).orThrow();
        assertNotEquals(address, machine.node(6).addresses().get(0));

        JoinNode join = TestStateMachine.joinNode(template.token(), 7, NodeRole.PEER);
        machine.commit(new JoinNode(
                join.token(), join.node(), join.role(), new NodeName("node5"), join.keys(), join.endpoints(), null));
        assertEquals(address, machine.node(7).addresses().get(0));
    }

    @Test
    void replacesTagsAndEnforcesTagLimits() {
        machine.commit(new TagNode(NodeId.of(1), new TreeSet<>(List.of("web", "blue"))));
        machine.commit(new TagNode(NodeId.of(1), new TreeSet<>(List.of("web"))));
        assertEquals(new TreeSet<>(List.of("web")), machine.node(1).tags());
        TreeSet<String> tooManyTags = new TreeSet<>();
        IntStream.range(0, 17).forEach(i -> tooManyTags.add("t" + i));
        assertEquals(ProblemType.INVALID, rejectionReason(new TagNode(NodeId.of(1), tooManyTags)));
        assertEquals(ProblemType.INVALID, rejectionReason(new TagNode(NodeId.of(1), new TreeSet<>(List.of("a b")))));
    }

    @Test
    void onlyActivePeerCanBeRenewed() {
        machine.now = machine.now.plus(Duration.ofDays(100));
        Node before = machine.node(1);
        machine.commit(new RenewNode(NodeId.of(1)));
        assertEquals(machine.now, machine.node(1).status().since());
        assertEquals(before.addresses(), machine.node(1).addresses());
        machine.commit(new QuarantineNode(NodeId.of(1), "lost"));
        assertEquals(ProblemType.NODE_WRONG_STATE, rejectionReason(new RenewNode(NodeId.of(1))));
        TokenId managerToken = machine.token(2, NodeRole.MGMT, 1);
        machine.joinManager(managerToken, 3).orThrow();
        assertEquals(ProblemType.INVALID, rejectionReason(new RenewNode(NodeId.of(3))));
    }
}
