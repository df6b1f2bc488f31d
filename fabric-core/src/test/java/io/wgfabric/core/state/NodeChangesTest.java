package io.wgfabric.core.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Address;
import io.wgfabric.api.Command;
import io.wgfabric.api.Command.RenameNode;
import io.wgfabric.api.Command.RenewNode;
import io.wgfabric.api.Command.ReserveAddress;
import io.wgfabric.api.Command.TagNode;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.Role;
import io.wgfabric.api.TokenId;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests changes of a node's name and tags, and its return after a long absence. */
class NodeChangesTest {
    private final Commands machine = Commands.bootstrapped("10.80.0.0/24");
    private TokenId token = TokenId.of(1);

    @BeforeEach
    void joinTwo() {
        machine.apply(Commands.SYSTEM, new InternalCommand.RaiseLevel(Levels.NEWEST))
                .orThrow();
        token = machine.token(1, Role.PEER, 0);
        machine.join(token, 1).orThrow();
        machine.join(token, 2).orThrow();
    }

    private Outcome submit(Command command) {
        return machine.apply(Commands.SYSTEM, command);
    }

    private Reason refused(Command command) {
        return ((Outcome.Rejected) submit(command)).rejection().reason();
    }

    private static RenameNode rename(long node, String name) {
        return new RenameNode(NodeId.of(node), new NodeName(name));
    }

    @Test
    void aRenamedNodeTakesItsReservationsAlong_andItsOldNameIsFree() {
        Address own = machine.node(1).addresses().get(0);
        submit(new ReserveAddress(own, new NodeName("node1"))).orThrow();
        submit(rename(1, "web-1")).orThrow();

        assertEquals(own, machine.node(1).addresses().get(0));
        assertEquals(machine.node(1), machine.state.find(new NodeName("web-1")).orElseThrow());
        assertTrue(machine.state.find(new NodeName("node1")).isEmpty());
        assertEquals(Reason.ADDRESS_TAKEN, refused(new ReserveAddress(own, new NodeName("node1"))));
        submit(rename(2, "node1")).orThrow();
    }

    @Test
    void aNameThatSomebodyHasOrIsToHaveIsRefused() {
        assertEquals(Reason.NAME_TAKEN, refused(rename(1, "node2")));
        assertEquals(Reason.INVALID, refused(rename(1, NodeId.of(2).text())));
        assertEquals(Reason.NODE_UNKNOWN, refused(rename(3, "web-1")));
        submit(new ReserveAddress(Address.parse("10.80.0.99"), new NodeName("db-1")))
                .orThrow();
        assertEquals(Reason.ADDRESS_TAKEN, refused(rename(1, "db-1")));
        submit(rename(1, "node1")).orThrow();
    }

    @Test
    void anEphemeralNodesSuccessorHasItsAddress_andNobodyElse() {
        InternalCommand.CreateToken plain = machine.createToken(7, Role.PEER, 0);
        submit(new InternalCommand.CreateToken(
                        plain.token(), Role.PEER, null, plain.ttl(), 0, plain.tags(), null, true))
                .orThrow();
        machine.join(plain.token(), 5).orThrow();
        Address address = machine.node(5).addresses().get(0);
        submit(new Command.RemoveNode(NodeId.of(5), "gone")).orThrow();
        machine.join(token, 6).orThrow();
        assertNotEquals(address, machine.node(6).addresses().get(0));

        InternalCommand.JoinNode join = Commands.joinNode(plain.token(), 7, Role.PEER);
        submit(new InternalCommand.JoinNode(
                        join.token(),
                        join.node(),
                        join.role(),
                        new NodeName("node5"),
                        join.keys(),
                        join.endpoints(),
                        null))
                .orThrow();
        assertEquals(address, machine.node(7).addresses().get(0));
    }

    @Test
    void tagsAreReplacedWithinTheirLimits() {
        submit(new TagNode(NodeId.of(1), new TreeSet<>(List.of("web", "blue")))).orThrow();
        submit(new TagNode(NodeId.of(1), new TreeSet<>(List.of("web")))).orThrow();
        assertEquals(new TreeSet<>(List.of("web")), machine.node(1).tags());
        TreeSet<String> many = new TreeSet<>();
        IntStream.range(0, 17).forEach(i -> many.add("t" + i));
        assertEquals(Reason.INVALID, refused(new TagNode(NodeId.of(1), many)));
        assertEquals(Reason.INVALID, refused(new TagNode(NodeId.of(1), new TreeSet<>(List.of("a b")))));
    }

    @Test
    void onlyWhoIsAnActivePeerIsLetInAgain() {
        machine.now = machine.now.plus(Duration.ofDays(100));
        Node before = machine.node(1);
        submit(new RenewNode(NodeId.of(1))).orThrow();
        assertEquals(machine.now, machine.node(1).status().since());
        assertEquals(before.addresses(), machine.node(1).addresses());
        submit(new Command.QuarantineNode(NodeId.of(1), "lost")).orThrow();
        assertEquals(Reason.NODE_WRONG_STATE, refused(new RenewNode(NodeId.of(1))));
        TokenId managers = machine.token(2, Role.MGMT, 1);
        machine.joinManager(managers, 3).orThrow();
        assertEquals(Reason.INVALID, refused(new RenewNode(NodeId.of(3))));
    }
}
