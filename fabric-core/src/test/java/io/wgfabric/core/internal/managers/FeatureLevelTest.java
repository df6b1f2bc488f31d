package io.wgfabric.core.internal.managers;

import static io.wgfabric.core.internal.state.TestStateMachine.SYSTEM;
import static io.wgfabric.core.internal.state.TestStateMachine.messageOf;
import static io.wgfabric.core.internal.state.TestStateMachine.reasonOf;
import static io.wgfabric.core.internal.state.TestStateMachine.submitTo;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.nodes.ManagerEndpoints;
import io.wgfabric.core.internal.codec.CodecException;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.log.InMemoryReplicatedLog;
import io.wgfabric.core.internal.machine.CommandCodec;
import io.wgfabric.core.internal.machine.ReplicaFactory;
import io.wgfabric.core.internal.managers.ManagerCommands.RaiseFeatureLevel;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.state.ClusterStateFixtures;
import io.wgfabric.core.internal.state.CommandHandlerResult;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.protocol.internal.FeatureLevels;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

/** Tests that the cluster's feature level rises only once all managers support it. */
class FeatureLevelTest {
    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");
    private final TokenId token = machine.token(1, NodeRole.MGMT, 5);

    private static ManagerEndpoints services(int level) {
        return new ManagerEndpoints("m:7443", "m:7800", level, TestStateMachine.MANAGER_KEY);
    }

    private CommandOutcome join(long id, int level) {
        Command join = TestStateMachine.joinNode(token, id, NodeRole.MGMT, services(level));
        return machine.apply(new Actor(Actor.Kind.TOKEN, token.text(), ""), join);
    }

    private CommandOutcome raise(int level) {
        return machine.apply(SYSTEM, new RaiseFeatureLevel(level));
    }

    private int level() {
        return Objects.requireNonNull(machine.state.cluster()).featureLevel();
    }

    @Test
    void raisesLevelOnlyWhenAllManagersSupportIt() {
        join(1, 2).orThrow();
        join(2, 1).orThrow();

        CommandOutcome early = raise(2);
        assertEquals(ProblemType.LEVEL_TOO_LOW, reasonOf(early));
        assertEquals("upgrade the managers node2 first", messageOf(early));
        assertEquals(1, level());

        Node outdated = machine.node(2);
        UpdateNode upgraded = new UpdateNode(outdated.id(), outdated.endpoints(), services(2));
        machine.commit(new Actor(Actor.Kind.MANAGER, outdated.id().text(), ""), upgraded);
        assertEquals(
                List.of(new Event.FeatureLevelRaised(2)), raise(2).orThrow().events());
        assertEquals(2, level());
        assertTrue(machine.state.auditEntries().stream()
                .anyMatch(entry -> entry.action().equals("raise-feature-level")
                        && entry.outcome().equals("accepted")
                        && entry.subject().equals("feature-level-2")));
    }

    @Test
    void featureLevelNeverDecreases() {
        raise(2).orThrow();

        assertEquals(ProblemType.INVALID, reasonOf(raise(2)));
        assertEquals(ProblemType.INVALID, reasonOf(raise(1)));
        assertEquals(2, level());
    }

    @Test
    void managerActorCannotRaiseLevel() {
        join(1, 2).orThrow();
        Actor manager = new Actor(Actor.Kind.MANAGER, NodeId.of(1).text(), "");

        machine.assertRejects(ProblemType.NOT_ALLOWED, manager, new RaiseFeatureLevel(2));
    }

    @Test
    void rejectsOutdatedManagerWithoutConsumingToken() {
        raise(2).orThrow();

        CommandOutcome rejected = join(1, 1);
        assertEquals(ProblemType.LEVEL_TOO_LOW, reasonOf(rejected));
        assertTrue(messageOf(rejected).contains("install a newer version"));
        assertEquals(0, machine.token(token).used());
        join(2, 2).orThrow();
        join(3, 7).orThrow();
        assertEquals(2, machine.token(token).used());
    }

    @Test
    void peerJoinsRegardlessOfFeatureLevel() {
        raise(2).orThrow();
        machine.join(machine.token(2, NodeRole.PEER, 1), 9).orThrow();
        assertEquals(2, level());
    }

    @Test
    void managerCannotDowngradeBelowClusterLevel() {
        join(1, 2).orThrow();
        raise(2).orThrow();
        Node node = machine.node(1);

        CommandOutcome rejected = machine.apply(SYSTEM, new UpdateNode(node.id(), node.endpoints(), services(1)));

        assertEquals(ProblemType.LEVEL_TOO_LOW, reasonOf(rejected));
        assertEquals(2, Objects.requireNonNull(machine.node(1).services()).maxFeatureLevel());
    }

    @Test
    void rejectsCommandOfNextLevelAndNamesOutdatedManagers() {
        Command next = new Command() {
            @Override
            public int requiredFeatureLevel() {
                return 2;
            }
        };
        join(1, 2).orThrow();
        join(2, 1).orThrow();

        CommandHandlerResult result =
                FeatureLevelUpgradeHandler.validate(ClusterStateFixtures.transaction(machine.state), "subject", next);

        assertEquals(ProblemType.LEVEL_TOO_LOW, Objects.requireNonNull(result).reason());
        assertTrue(result.message().toString().endsWith("these managers: node2"), result.message()::toString);
        machine.commit(new RemoveNode(NodeId.of(2), "outdated"));
        raise(2).orThrow();
        assertNull(
                FeatureLevelUpgradeHandler.validate(ClusterStateFixtures.transaction(machine.state), "subject", next));
    }

    /** A gate at or below the oldest supported level is always open, so the code behind it must be deleted. */
    @Test
    void everyGateIsAboveOldestSupportedLevel() throws IllegalAccessException {
        for (Field gate : FeatureLevels.class.getFields()) {
            int level = gate.getInt(null);
            assertTrue(level <= FeatureLevels.LATEST, gate.getName() + " is above the latest level");
            assertTrue(
                    level > FeatureLevels.OLDEST_SUPPORTED
                            || Set.of("OLDEST_SUPPORTED", "LATEST").contains(gate.getName()),
                    "delete the gate " + gate.getName() + " and the code for the levels below it");
        }
    }

    @Test
    void levelOutsideSupportedRangeIsIncompatible() {
        int oldest = FeatureLevels.OLDEST_SUPPORTED;

        assertEquals(Optional.empty(), FeatureLevels.findIncompatibility(oldest, oldest));
        assertTrue(FeatureLevels.findIncompatibility(oldest + 1, oldest)
                .orElseThrow()
                .contains("too old"));
        assertTrue(FeatureLevels.findIncompatibility(oldest - 1, oldest)
                .orElseThrow()
                .contains("too new"));
    }

    @Test
    void snapshotPreservesFeatureLevel() {
        raise(2).orThrow();

        Cluster cluster =
                StateCodec.decodeState(StateCodec.encode(machine.state)).cluster();

        assertEquals(2, Objects.requireNonNull(cluster).featureLevel());
    }

    @Test
    void outdatedReplicaHaltsWhenLevelIsRaised() {
        InMemoryReplicatedLog log = new InMemoryReplicatedLog();
        try (FabricStateReplica fabric = ReplicaFactory.open(log, () -> TestStateMachine.START, 1)) {
            submitTo(fabric, SYSTEM, "first", TestStateMachine.bootstrap("10.0.0.0/24"));
            // An outdated replica may dry-run the command against its own state, but must not apply it.
            assertThrows(CompletionException.class, () -> submitTo(fabric, SYSTEM, "level", new RaiseFeatureLevel(2)));

            String message =
                    String.valueOf(Objects.requireNonNull(fabric.haltCause()).getMessage());
            assertTrue(message.contains("software is too old") && message.contains("level 2"), message);
            assertEquals(1, fabric.view().cluster().orElseThrow().featureLevel());
        }
    }

    @Test
    void unknownCommandHaltsReplicaAndReportsItsTag() {
        InMemoryReplicatedLog log = new InMemoryReplicatedLog();
        try (FabricStateReplica fabric = ReplicaFactory.open(log, () -> TestStateMachine.START)) {
            submitTo(fabric, SYSTEM, "first", TestStateMachine.bootstrap("10.0.0.0/24"));
            byte[] known = CommandCodec.encode(TestStateMachine.envelope(
                    TestStateMachine.START, SYSTEM, new RequestId("x"), new RaiseFeatureLevel(2)));
            byte[] unknown = new String(known, StandardCharsets.UTF_8)
                    .replace("raise-feature-level/1", "fold-space/3")
                    .getBytes(StandardCharsets.UTF_8);

            CompletionException failure = assertThrows(
                    CompletionException.class,
                    () -> log.append(unknown, Duration.ofSeconds(1))
                            .toCompletableFuture()
                            .join());

            assertInstanceOf(
                    CodecException.class,
                    Objects.requireNonNull(failure.getCause()).getCause());
            String message =
                    String.valueOf(Objects.requireNonNull(fabric.haltCause()).getMessage());
            assertTrue(message.contains("'fold-space/3'") && message.contains("too old"), message);
        }
    }
}
