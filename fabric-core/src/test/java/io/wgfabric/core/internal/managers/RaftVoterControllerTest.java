package io.wgfabric.core.internal.managers;

import static io.wgfabric.core.DynamicProxyStubs.stub;
import static io.wgfabric.core.internal.state.TestStateMachine.submitTo;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.log.InMemoryReplicatedLog;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.machine.ReplicaFactory;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.ReleaseNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.state.TestStateMachine;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a manager keeps the voters in sync with the cluster's managers. */
class RaftVoterControllerTest {
    private static final InstantSource CLOCK = InstantSource.fixed(TestStateMachine.START);
    private static final String M1 = NodeId.of(1).text();
    private static final String M2 = NodeId.of(2).text();
    private static final String M3 = NodeId.of(3).text();

    @AutoClose
    private final FabricStateReplica fabric = ReplicaFactory.open(new InMemoryReplicatedLog(), CLOCK);

    private final List<String> changes = new ArrayList<>();
    private final Set<String> voters = new TreeSet<>(Set.of(M1, M2, M3));
    private final Set<String> connected = new TreeSet<>(voters);
    private final RaftVoterController controller = new RaftVoterController(fabric, log());
    private int requests;

    /** Returns a stub Raft log that acts as the leader and records which voters are added or removed. */
    private ReplicatedLog log() {
        return stub(ReplicatedLog.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "status" ->
                new RaftMemberStatus(M1, RaftRole.LEADER, M1, 1, 1, 0, 0, new TreeSet<>(voters), Set.copyOf(connected));
            case "addVoter", "removeVoter" -> {
                changes.add(method.getName() + " " + arguments[0]);
                yield CompletableFuture.completedFuture(null);
            }
            default -> throw new UnsupportedOperationException(method.getName());
        });
    }

    private void submit(Actor actor, Command command) {
        submitTo(fabric, actor, "r" + requests++, command);
    }

    @BeforeEach
    void bootstrap() {
        submit(TestStateMachine.SYSTEM, TestStateMachine.bootstrap("10.0.0.0/24"));
        TokenId token = TokenId.of(1);
        submit(TestStateMachine.SYSTEM, new TestStateMachine().createToken(1, NodeRole.MGMT, 3));
        for (int manager = 1; manager <= 3; manager++) {
            submit(
                    new Actor(Actor.Kind.TOKEN, token.text(), "192.0.2.1"),
                    TestStateMachine.joinNode(token, manager, NodeRole.MGMT));
        }
    }

    @Test
    void quarantinedManagerLosesVoteUntilReleased() {
        controller.enablePromotion();
        controller.tick();
        assertEquals(List.of(), changes);
        submit(TestStateMachine.SYSTEM, new QuarantineNode(NodeId.of(1), "test"));
        controller.tick();
        assertEquals(List.of("removeVoter " + M1), changes);
        voters.remove(M1);
        controller.tick();
        assertEquals(1, changes.size(), "a quarantined manager must not be added back as a voter");
        submit(TestStateMachine.SYSTEM, new ReleaseNode(NodeId.of(1)));
        controller.tick();
        assertEquals("addVoter " + M1, changes.get(1));
    }

    @Test
    void managerRequestsOnlyItsOwnVoteAndOnlyOnceItServes() {
        voters.removeAll(Set.of(M1, M2));
        controller.tick();
        assertEquals(List.of(), changes);
        controller.enablePromotion();
        assertEquals(List.of("addVoter " + M1), changes);
    }

    @Test
    void voterWithoutATombstoneKeepsItsVote() {
        voters.add(NodeId.of(9).text());
        controller.tick();
        assertEquals(List.of(), changes);
    }

    @Test
    void quarantinedManagerKeepsVoteWhileNeededForQuorum() {
        connected.remove(M2);
        submit(TestStateMachine.SYSTEM, new QuarantineNode(NodeId.of(3), "test"));
        controller.tick();
        assertEquals(List.of(), changes);
        connected.add(M2);
        controller.tick();
        assertEquals(List.of("removeVoter " + M3), changes);
    }

    @Test
    void removedManagerAlwaysLosesVote() {
        connected.remove(M2);
        submit(TestStateMachine.SYSTEM, new RemoveNode(NodeId.of(3), "test"));
        controller.tick();
        assertEquals(List.of("removeVoter " + M3), changes);
    }
}
