package io.wgfabric.core.internal.ipam;

import static io.wgfabric.core.internal.state.TestStateMachine.SYSTEM;
import static io.wgfabric.core.internal.state.TestStateMachine.reasonOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.net.Address;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.state.TestStateMachine;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AddressAllocationTest {

    @Test
    void allocatesUniqueAddressesUntilPoolIsExhausted() {
        TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/28", "fd00::/64");
        TokenId token = machine.token(1, NodeRole.PEER, 0);
        Set<Address> seen = new HashSet<>();
        for (long i = 1; i <= 14; i++) {
            machine.join(token, i).orThrow();
            for (Address address : machine.node(i).addresses()) {
                assertTrue(seen.add(address), "address allocated twice: " + address);
            }
        }
        assertEquals(ProblemType.POOL_EXHAUSTED, reasonOf(machine.join(token, 99)));
        assertEquals(14, machine.token(token).used());
    }

    @Test
    void releasedAddressIsReusedOnlyAfterCooldown() {
        TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/30");
        TokenId token = machine.token(1, NodeRole.PEER, 0);
        machine.join(token, 1).orThrow();
        machine.join(token, 2).orThrow();
        Address freed = machine.node(1).addresses().get(0);
        machine.commit(new RemoveNode(NodeId.of(1), "gone"));
        assertEquals(ProblemType.POOL_EXHAUSTED, reasonOf(machine.join(token, 3)));

        machine.now = machine.now.plus(ClusterLimits.ADDRESS_COOLDOWN);
        TokenId newToken = machine.token(2, NodeRole.PEER, 0);
        machine.join(newToken, 4).orThrow();
        assertEquals(List.of(freed), machine.node(4).addresses());
    }

    @Test
    void prefersUnusedAddressesOverReleasedOnes() {
        TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");
        TokenId token = machine.token(1, NodeRole.PEER, 0);
        machine.join(token, 1).orThrow();
        machine.commit(new RemoveNode(NodeId.of(1), "gone"));
        machine.join(token, 2).orThrow();
        assertEquals(Address.parse("10.0.0.2"), machine.node(2).addresses().get(0));
    }

    @ParameterizedTest
    @ValueSource(strings = {"8.8.8.0/24", "10.0.0.0/7", "10.0.0.0/31", "2001:db8::/64", "fd00::/32", "fc00::/64"})
    void rejectsPublicOrWronglySizedPool(String pool) {
        new TestStateMachine().assertRejects(ProblemType.INVALID, SYSTEM, TestStateMachine.bootstrap(pool));
    }
}
