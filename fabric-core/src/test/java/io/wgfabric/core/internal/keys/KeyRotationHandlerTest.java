package io.wgfabric.core.internal.keys;

import static io.wgfabric.core.internal.state.TestStateMachine.SYSTEM;
import static io.wgfabric.core.internal.state.TestStateMachine.key;
import static io.wgfabric.core.internal.state.TestStateMachine.peerActor;
import static io.wgfabric.core.internal.state.TestStateMachine.reasonOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.internal.state.KeyRotationPhase;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.keys.KeyCommands.AdvanceRotation;
import io.wgfabric.core.internal.keys.KeyCommands.PublishKey;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.state.TestStateMachine;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class KeyRotationHandlerTest {
    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");

    @BeforeEach
    void joinThreeNodes() {
        TokenId token = machine.token(1, NodeRole.PEER, 0);
        for (long i = 1; i <= 3; i++) {
            machine.join(token, i).orThrow();
        }
    }

    private @Nullable KeyRotationPhase phase(long node) {
        KeyRotation rotation = machine.node(node).rotation();
        return rotation == null ? null : rotation.phase();
    }

    private CommandOutcome rotate(long node) {
        return machine.apply(SYSTEM, new RotateNodeKey(NodeId.of(node)));
    }

    private CommandOutcome publish(long node, InterfaceSlot slot, long keySeed) {
        return machine.apply(peerActor(node), new PublishKey(NodeId.of(node), slot, key(keySeed)));
    }

    private CommandOutcome advance(long node, KeyRotationPhase from, boolean abort) {
        return machine.apply(SYSTEM, new AdvanceRotation(NodeId.of(node), from, abort));
    }

    @Test
    void rotationReplacesBothKeysPhaseByPhase() {
        rotate(1).orThrow();
        assertEquals(KeyRotationPhase.REKEY_SPARE, phase(1));
        publish(1, InterfaceSlot.SPARE, 11).orThrow();
        assertEquals(KeyRotationPhase.MOVE_OUT, phase(1));
        assertEquals(key(11), machine.node(1).keys().spare());
        advance(1, KeyRotationPhase.MOVE_OUT, false).orThrow();
        assertEquals(KeyRotationPhase.REKEY_MAIN, phase(1));
        publish(1, InterfaceSlot.MAIN, 12).orThrow();
        assertEquals(KeyRotationPhase.MOVE_BACK, phase(1));
        advance(1, KeyRotationPhase.MOVE_BACK, false).orThrow();
        assertNull(phase(1));
        assertEquals(key(12), machine.node(1).keys().main());
    }

    @Test
    void rejectsKeyPublishedInWrongPhase() {
        assertEquals(ProblemType.ROTATION_WRONG_PHASE, reasonOf(publish(1, InterfaceSlot.MAIN, 11)));
        rotate(1).orThrow();
        assertEquals(ProblemType.ROTATION_WRONG_PHASE, reasonOf(publish(1, InterfaceSlot.MAIN, 11)));
        publish(1, InterfaceSlot.SPARE, 11).orThrow();
        assertEquals(ProblemType.ROTATION_WRONG_PHASE, reasonOf(publish(1, InterfaceSlot.MAIN, 12)));
    }

    @Test
    void rotationWaitsWhileAnotherUsesSpareInterfaces() {
        rotate(1).orThrow();
        publish(1, InterfaceSlot.SPARE, 11).orThrow();
        rotate(2).orThrow();
        assertEquals(KeyRotationPhase.WAITING, phase(2));
        advance(1, KeyRotationPhase.MOVE_OUT, false).orThrow();
        publish(1, InterfaceSlot.MAIN, 12).orThrow();
        assertEquals(KeyRotationPhase.WAITING, phase(2));
        advance(1, KeyRotationPhase.MOVE_BACK, false).orThrow();
        assertEquals(KeyRotationPhase.REKEY_SPARE, phase(2));
    }

    @Test
    void batchedRotationsSwitchToSpareTogether() {
        rotate(1).orThrow();
        rotate(2).orThrow();
        publish(1, InterfaceSlot.SPARE, 11).orThrow();
        assertEquals(KeyRotationPhase.READY, phase(1));
        publish(2, InterfaceSlot.SPARE, 21).orThrow();
        assertEquals(KeyRotationPhase.MOVE_OUT, phase(1));
        assertEquals(KeyRotationPhase.MOVE_OUT, phase(2));
    }

    @Test
    void readyRotationProceedsWhenOtherIsAborted() {
        rotate(1).orThrow();
        rotate(2).orThrow();
        publish(1, InterfaceSlot.SPARE, 11).orThrow();
        advance(2, KeyRotationPhase.REKEY_SPARE, true).orThrow();
        assertNull(phase(2));
        assertEquals(KeyRotationPhase.MOVE_OUT, phase(1));
    }

    @Test
    void abortedRotationReturnsToMainInterface() {
        rotate(1).orThrow();
        publish(1, InterfaceSlot.SPARE, 11).orThrow();
        advance(1, KeyRotationPhase.MOVE_OUT, true).orThrow();
        assertEquals(KeyRotationPhase.MOVE_BACK, phase(1));
        assertEquals(TestStateMachine.keys(1).main(), machine.node(1).keys().main());
        advance(1, KeyRotationPhase.MOVE_BACK, false).orThrow();
        assertNull(phase(1));
    }

    @Test
    void removingRotatingNodeUnblocksWaitingRotations() {
        rotate(1).orThrow();
        publish(1, InterfaceSlot.SPARE, 11).orThrow();
        rotate(2).orThrow();
        machine.commit(new RemoveNode(NodeId.of(1), "gone"));
        assertEquals(KeyRotationPhase.REKEY_SPARE, phase(2));
    }

    @Test
    void rejectsDuplicatePhaseAdvance() {
        rotate(1).orThrow();
        publish(1, InterfaceSlot.SPARE, 11).orThrow();
        advance(1, KeyRotationPhase.MOVE_OUT, false).orThrow();
        assertEquals(ProblemType.ROTATION_WRONG_PHASE, reasonOf(advance(1, KeyRotationPhase.MOVE_OUT, false)));
    }

    @Test
    void nodeCannotPublishKeyForAnotherNode() {
        rotate(1).orThrow();
        CommandOutcome outcome =
                machine.apply(peerActor(2), new PublishKey(NodeId.of(1), InterfaceSlot.SPARE, key(11)));
        assertEquals(ProblemType.NOT_ALLOWED, reasonOf(outcome));
    }
}
