package io.wgfabric.core.internal.nodes;

import static io.wgfabric.core.DynamicProxyStubs.stub;
import static io.wgfabric.core.internal.state.TestStateMachine.submitTo;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.internal.state.KeyRotationPhase;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.api.internal.state.RemovedNode;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.core.internal.audit.AuditCommands.RecordRejection;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.command.CommandSubmitter;
import io.wgfabric.core.internal.command.StateReplica;
import io.wgfabric.core.internal.identity.IdentityCommands.EnrollNode;
import io.wgfabric.core.internal.keys.KeyCommands.PublishKey;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.keys.NodeKeyRotationController;
import io.wgfabric.core.internal.leader.LeaderControlLoop;
import io.wgfabric.core.internal.log.InMemoryReplicatedLog;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.machine.ReplicaFactory;
import io.wgfabric.core.internal.nodes.NodeCommands.GrantTag;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.ReleaseNode;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the Raft leader's time-based actions on nodes. The leader removes ephemeral nodes, ends quarantines and skips
 * offline nodes in a key rotation.
 */
class NodeExpiryAndRotationTest {
    private static final NodeId NODE = NodeId.of(1);
    private static final Duration GRACE = ClusterLimits.DEFAULT_EPHEMERAL_GRACE;

    private Instant now = TestStateMachine.START;
    private boolean isLeader = true;
    private final InstantSource clock = () -> now;

    @AutoClose
    private final FabricStateReplica fabric = ReplicaFactory.open(new InMemoryReplicatedLog(), clock);

    private final NodePresenceTracker presence = new NodePresenceTracker(clock);
    private final LeaderControlLoop controller = new LeaderControlLoop(fabric, log(), presence, clock);
    private int requests;

    /** Returns a stub Raft log that reports only whether this manager is the leader. */
    private ReplicatedLog log() {
        return stub(ReplicatedLog.class, (proxy, method, arguments) -> {
            if (!method.getName().equals("status")) {
                throw new UnsupportedOperationException(method.getName());
            }
            RaftRole role = isLeader ? RaftRole.LEADER : RaftRole.FOLLOWER;
            String leader = isLeader ? "m" : "other";
            return new RaftMemberStatus("m", role, leader, 1, 1, 0, 0, new TreeSet<>(List.of("m")), Set.of("m"));
        });
    }

    private void submit(Command command) {
        submit(TestStateMachine.SYSTEM, command);
    }

    private void submit(Actor actor, Command command) {
        submitTo(fabric, actor, "r" + requests++, command);
    }

    @BeforeEach
    void bootstrap() {
        submit(TestStateMachine.bootstrap("10.0.0.0/24"));
        controller.tick();
    }

    private void joinEphemeral(@Nullable Duration grace) {
        joinEphemeral(grace, 1);
    }

    private void joinEphemeral(@Nullable Duration grace, int nodes) {
        TokenId token = TokenId.of(1);
        submit(new CreateToken(
                token,
                NodeRole.PEER,
                null,
                Duration.ofDays(1),
                0,
                new TreeSet<>(),
                null,
                true,
                false,
                grace,
                null,
                null,
                null,
                null,
                null));
        for (int node = 1; node <= nodes; node++) {
            submit(
                    new Actor(Actor.Kind.TOKEN, token.text(), "192.0.2.1"),
                    TestStateMachine.joinNode(token, node, NodeRole.PEER));
        }
    }

    private void heartbeat() {
        presence.recordHeartbeat(
                NODE,
                Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test").build());
    }

    private boolean isMember() {
        return fabric.view().node(NODE).isPresent();
    }

    /** Advances the clock, ticking the controller once per second. */
    private void advance(Duration duration) {
        for (long second = 0; second < duration.toSeconds(); second++) {
            now = now.plusSeconds(1);
            controller.tick();
        }
    }

    @Test
    void removesEphemeralNodeExactlyAfterGracePeriod() {
        joinEphemeral(null);
        heartbeat();
        advance(GRACE.minusSeconds(1));
        assertTrue(isMember());
        advance(Duration.ofSeconds(1));
        assertFalse(isMember());
        RemovedNode removed = fabric.view().removedNode(NODE).orElseThrow();
        assertEquals("ephemeral node offline for 300 s", removed.cause());
        assertEquals(Actor.system("leader"), removed.by());
    }

    @Test
    void pauseOfTheLeaderDuringAPassDoesNotRemoveEphemeralNode() {
        joinEphemeral(null);
        heartbeat();
        var expiry = new NodeExpiryController(new CommandSubmitter(fabric, clock), presence);
        expiry.beginPass();

        now = now.plus(GRACE);
        expiry.reconcile(fabric.view(), fabric.view().node(NODE).orElseThrow());
        assertTrue(isMember());

        presence.update(fabric.view().nodes());
        expiry.beginPass();
        expiry.reconcile(fabric.view(), fabric.view().node(NODE).orElseThrow());
        assertFalse(isMember());
    }

    @Test
    void usesGracePeriodFromToken() {
        joinEphemeral(Duration.ofSeconds(30));
        heartbeat();
        advance(Duration.ofSeconds(29));
        assertTrue(isMember());
        advance(Duration.ofSeconds(1));
        assertFalse(isMember());
    }

    @Test
    void keepsEphemeralNodeWhoseLeaseOutlastsItsGracePeriod() {
        joinEphemeral(ClusterLimits.MIN_EPHEMERAL_GRACE);
        heartbeat();
        advance(Duration.ofSeconds(24));
        assertTrue(isMember());
        advance(Duration.ofSeconds(1));
        assertFalse(isMember());
    }

    /** Advances the clock while the nodes in a range renew their leases, and have applied every change. */
    private void advanceWithHeartbeats(Duration duration, int firstNode, int lastNode) {
        NodeId[] nodes =
                IntStream.rangeClosed(firstNode, lastNode).mapToObj(NodeId::of).toArray(NodeId[]::new);
        for (long second = 0; second < duration.toSeconds(); second++) {
            reportConverged(List.of(), nodes);
            advance(Duration.ofSeconds(1));
        }
    }

    @ParameterizedTest
    @CsvSource({"2, 2, false", "3, 3, true", "20, 4, false", "20, 5, true", "30, 10, true"})
    void keepsEphemeralNodesOnlyIfManyAreOffline(int nodes, int failed, boolean isMassFailure) {
        joinEphemeral(null, nodes);

        advanceWithHeartbeats(GRACE.multipliedBy(2), failed + 1, nodes);

        assertEquals(isMassFailure, presence.isMassFailure());
        assertEquals(
                isMassFailure ? nodes : nodes - failed, fabric.view().nodes().size());
    }

    @Test
    void keepsTheFirstOfManyNodesWhoseLeasesRunOutOneByOne() {
        joinEphemeral(ClusterLimits.MIN_EPHEMERAL_GRACE, 10);
        for (int node = 1; node <= 10; node++) {
            advanceWithHeartbeats(Duration.ofSeconds(1), node, 10);
        }

        advance(GRACE);

        assertEquals(10, fabric.view().nodes().size());
        assertEquals(NodePresenceTracker.Status.OFFLINE, presence.status(NODE));
    }

    @Test
    void lastNodeToReturnFromAMassFailureGetsAFullGracePeriod() {
        joinEphemeral(null, 10);
        advance(GRACE.multipliedBy(2));

        advanceWithHeartbeats(GRACE.minusSeconds(1), 2, 10);
        assertFalse(presence.isMassFailure());
        assertTrue(isMember());
        advanceWithHeartbeats(Duration.ofSeconds(1), 2, 10);
        assertFalse(isMember());
    }

    @Test
    void massFailureDelaysRemovalByAtMostAnHour() {
        joinEphemeral(null, 10);
        controller.tick();

        advance(Duration.ofHours(1).minusSeconds(1));
        assertEquals(10, fabric.view().nodes().size());
        advance(Duration.ofSeconds(1));
        assertEquals(0, fabric.view().nodes().size());
    }

    @Test
    void nodesThatAreLongGoneNeitherCauseNorHideAMassFailure() {
        join(30);
        advanceWithHeartbeats(Duration.ofMinutes(61), 1, 4);
        assertFalse(presence.isMassFailure());

        advanceWithHeartbeats(Duration.ofMinutes(1), 1, 1);
        assertTrue(presence.isMassFailure());
    }

    @Test
    void rotationSkipsNoNodeDuringAMassFailure() {
        join(6);
        submit(new RotateNodeKey(NODE));
        submit(
                new Actor(Actor.Kind.PEER, NODE.text(), "192.0.2.1"),
                new PublishKey(NODE, InterfaceSlot.SPARE, TestStateMachine.key(9)));

        advanceWithHeartbeats(NodeKeyRotationController.PHASE_TIMEOUT.multipliedBy(3), 1, 3);
        assertEquals(KeyRotationPhase.MOVE_OUT, phase());

        advanceWithHeartbeats(NodeKeyRotationController.SKIP_AFTER.minusSeconds(1), 1, 5);
        assertEquals(KeyRotationPhase.MOVE_OUT, phase());
        advanceWithHeartbeats(Duration.ofSeconds(3), 1, 5);
        assertEquals(KeyRotationPhase.REKEY_MAIN, phase());
    }

    @Test
    void newNodeGetsFullGracePeriod() {
        advance(GRACE.multipliedBy(2));
        joinEphemeral(null);
        controller.tick();
        advance(GRACE.minusSeconds(1));
        assertTrue(isMember());
        advance(Duration.ofSeconds(1));
        assertFalse(isMember());
    }

    @Test
    void newLeaderRestartsGracePeriod() {
        joinEphemeral(null);
        heartbeat();
        isLeader = false;
        advance(GRACE.multipliedBy(2));
        assertTrue(isMember());
        isLeader = true;
        controller.tick();
        assertTrue(isMember(), "a new leader must wait for heartbeats that other managers may not have gossiped yet");
        advance(GRACE.minusSeconds(1));
        assertTrue(isMember());
        advance(Duration.ofSeconds(1));
        assertFalse(isMember());
    }

    @Test
    void gossipedHeartbeatResetsGracePeriod() {
        joinEphemeral(null);
        advance(GRACE.minusSeconds(10));
        NodePresenceTracker other = new NodePresenceTracker(clock);
        other.recordHeartbeat(
                NODE,
                Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test").build());
        other.gossip(stub(ReplicatedLog.class, (proxy, method, arguments) -> {
            presence.onGossip("other", (byte[]) arguments[0]);
            return null;
        }));
        advance(GRACE.minusSeconds(1));
        assertTrue(isMember());
        advance(Duration.ofSeconds(1));
        assertFalse(isMember(), "node must be removed even though the manager that received its heartbeat is down");
    }

    @Test
    void gracePeriodStartsAfterQuarantineRelease() {
        joinEphemeral(null);
        heartbeat();
        submit(new QuarantineNode(NODE, "odd"));
        advance(GRACE.multipliedBy(2));
        assertTrue(isMember());
        submit(new ReleaseNode(NODE));
        advance(GRACE.minusSeconds(1));
        assertTrue(isMember());
        advance(Duration.ofSeconds(1));
        assertFalse(isMember());
    }

    @Test
    void endsExpiredQuarantine() {
        joinEphemeral(null);
        submit(new QuarantineNode(NODE, "odd", Duration.ofHours(2)));
        advance(Duration.ofHours(2).minusSeconds(1));
        assertTrue(fabric.view().node(NODE).orElseThrow().isQuarantined());
        advance(Duration.ofSeconds(1));
        assertTrue(fabric.view().node(NODE).orElseThrow().isActive());
        List<AuditEntry> audit = fabric.view().audit();
        AuditEntry last = audit.get(audit.size() - 1);
        assertEquals("end-quarantine", last.action());
        assertEquals("accepted", last.outcome());
        assertEquals(Actor.system("leader"), last.actor());
        long entries = last.number();
        advance(Duration.ofSeconds(5));
        assertEquals(
                entries,
                fabric.view().audit().get(fabric.view().audit().size() - 1).number(),
                "quarantine end must be submitted only once");
    }

    @Test
    void doesNotResubmitPendingQuarantineEnd() {
        joinEphemeral(null);
        submit(new QuarantineNode(NODE, "odd", Duration.ofMinutes(1)));
        now = now.plus(Duration.ofMinutes(1));
        List<CompletableFuture<CommandOutcome>> submissions = new ArrayList<>();
        StateReplica slowFabric = stub(StateReplica.class, (proxy, method, arguments) -> {
            if (!method.getName().equals("submit")) {
                return method.invoke(fabric, arguments);
            }
            submissions.add(new CompletableFuture<>());
            return submissions.get(submissions.size() - 1);
        });
        LeaderControlLoop slowController = new LeaderControlLoop(slowFabric, log(), presence, clock);
        slowController.tick();
        submit(new RecordRejection("test", ProblemType.INVALID, 1));
        slowController.tick();
        assertEquals(1, submissions.size());

        submissions.get(0).completeExceptionally(new IllegalStateException("no quorum"));
        slowController.tick();
        assertEquals(2, submissions.size());
    }

    @Test
    void followerDoesNotEndQuarantine() {
        joinEphemeral(null);
        submit(new QuarantineNode(NODE, "odd", Duration.ofMinutes(1)));
        isLeader = false;
        advance(Duration.ofMinutes(2));
        assertTrue(fabric.view().node(NODE).orElseThrow().isQuarantined());
        isLeader = true;
        controller.tick();
        assertTrue(fabric.view().node(NODE).orElseThrow().isActive());
    }

    private void join(int nodes) {
        TokenId token = TokenId.of(1);
        submit(new TestStateMachine().createToken(1, NodeRole.PEER, nodes));
        Actor holder = new Actor(Actor.Kind.TOKEN, token.text(), "192.0.2.1");
        for (int node = 1; node <= nodes; node++) {
            submit(holder, TestStateMachine.joinNode(token, node, NodeRole.PEER));
        }
    }

    private void reportConverged(List<NodeId> awaited, NodeId... nodes) {
        StateVersion version = fabric.view().stateVersion();
        Revision converged = awaited.isEmpty() ? version.revision() : Revision.ZERO;
        Heartbeat heartbeat = Heartbeat.builder(version.epoch(), version.revision(), converged, "1", "test")
                .peers(2)
                .pendingHandshakes(awaited)
                .build();
        for (NodeId node : nodes) {
            presence.recordHeartbeat(node, heartbeat);
        }
    }

    private @Nullable KeyRotationPhase phase() {
        KeyRotation rotation = fabric.view().node(NODE).orElseThrow().rotation();
        return rotation == null ? null : rotation.phase();
    }

    @Test
    void rotationWaitsForOfflineNodeUntilSilenceLimit() {
        NodeId online = NodeId.of(2);
        NodeId silent = NodeId.of(3);
        join(3);
        reportConverged(List.of(), NODE, online, silent);
        submit(new RotateNodeKey(NODE));
        submit(
                new Actor(Actor.Kind.PEER, NODE.text(), "192.0.2.1"),
                new PublishKey(NODE, InterfaceSlot.SPARE, TestStateMachine.key(9)));
        assertEquals(KeyRotationPhase.MOVE_OUT, phase());
        Duration elapsed = Duration.ZERO;
        while (elapsed.compareTo(NodeKeyRotationController.SKIP_AFTER.minusSeconds(1)) < 0) {
            reportConverged(List.of(silent), NODE, online);
            advance(Duration.ofSeconds(1));
            elapsed = elapsed.plusSeconds(1);
        }
        assertEquals(NodePresenceTracker.Status.OFFLINE, presence.status(silent));
        assertEquals(
                KeyRotationPhase.MOVE_OUT,
                phase(),
                "rotation must wait, because an offline node's tunnels may still carry traffic");
        advance(Duration.ofSeconds(2));
        assertEquals(KeyRotationPhase.REKEY_MAIN, phase());
    }

    @Test
    void ticksFasterDuringRotation() {
        join(3);
        assertFalse(controller.needsFastTicks());
        submit(new RotateNodeKey(NODE));
        submit(
                new Actor(Actor.Kind.PEER, NODE.text(), "192.0.2.1"),
                new PublishKey(NODE, InterfaceSlot.SPARE, TestStateMachine.key(9)));
        assertTrue(controller.needsFastTicks());
        reportConverged(List.of(), fabric.view().nodes().stream().map(Node::id).toArray(NodeId[]::new));
        advance(Duration.ofSeconds(1));
        assertEquals(KeyRotationPhase.MOVE_OUT, phase());

        now = now.plus(NodeKeyRotationController.DRAIN_DELAY);
        controller.tick();

        assertEquals(KeyRotationPhase.REKEY_MAIN, phase());
    }

    @Test
    void endsTemporaryTagsAndSignInsOnTime() {
        Actor alice = TestStateMachine.userActor("1", "alice", null);
        submit(TestStateMachine.allowUserNodes(1, Duration.ofSeconds(60)));
        submit(alice, TestStateMachine.signIn(alice, TestStateMachine.STAFF));
        submit(alice, new EnrollNode(TokenId.of(1), NodeRole.PEER));
        submit(TestStateMachine.joinNode(TokenId.of(1), 1, NodeRole.PEER));
        submit(new GrantTag(NODE, "db", Duration.ofSeconds(30), "incident"));
        Supplier<Node> node = () -> fabric.view().node(NODE).orElseThrow();

        advance(Duration.ofSeconds(29));
        assertEquals(Set.of("db"), node.get().tags());
        advance(Duration.ofSeconds(1));
        assertEquals(Set.of(), node.get().tags());
        advance(Duration.ofSeconds(29));
        assertTrue(node.get().isActive());
        advance(Duration.ofSeconds(1));
        assertTrue(node.get().isExpired());
    }

    @Test
    void nodesThatFakeAMassFailureDelayARotationOnlyForAnHour() {
        join(6);
        submit(new RotateNodeKey(NODE));
        submit(
                new Actor(Actor.Kind.PEER, NODE.text(), "192.0.2.1"),
                new PublishKey(NODE, InterfaceSlot.SPARE, TestStateMachine.key(9)));

        for (int round = 0; round < 2; round++) {
            reportConverged(List.of(NODE), NodeId.of(4), NodeId.of(5), NodeId.of(6));
            advanceWithHeartbeats(Duration.ofMinutes(33), 1, 3);
        }

        assertTrue(presence.isMassFailure());
        assertEquals(KeyRotationPhase.REKEY_MAIN, phase());
    }
}
