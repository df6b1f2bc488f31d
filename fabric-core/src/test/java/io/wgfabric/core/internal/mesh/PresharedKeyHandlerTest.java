package io.wgfabric.core.internal.mesh;

import static io.wgfabric.core.internal.state.TestStateMachine.SYSTEM;
import static io.wgfabric.core.internal.state.TestStateMachine.peerActor;
import static io.wgfabric.core.internal.state.TestStateMachine.reasonOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.KeyRotationPhase;
import io.wgfabric.api.internal.state.PresharedKeyState;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.keys.KeyCommands.AdvanceRotation;
import io.wgfabric.core.internal.keys.KeyCommands.PublishKey;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.mesh.MeshCommands.SetPresharedKeys;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.replica.ReplicatedStateView;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the versioning of pre-shared keys (PSKs). Covers how versions are assigned to node keys, and when old PSK
 * secrets are deleted.
 */
class PresharedKeyHandlerTest {
    private static final Bytes SECRET = Bytes.of(new byte[61]);

    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");
    private TokenId token = TokenId.of(1);
    private long nextKeySeed = 5_000;

    @BeforeEach
    void joinOnePeer() {
        token = machine.token(1, NodeRole.PEER, 0);
        machine.join(token, 1).orThrow();
    }

    private CommandOutcome enable(int generation) {
        return machine.apply(SYSTEM, new SetPresharedKeys(generation, 1, SECRET));
    }

    private CommandOutcome disable(int generation) {
        return machine.apply(SYSTEM, new SetPresharedKeys(generation, 0, null));
    }

    private PresharedKeyState pskState() {
        return Objects.requireNonNull(machine.state.cluster()).presharedKeys();
    }

    private void publish(long node, InterfaceSlot slot) {
        Actor self = peerActor(node);
        machine.commit(self, new PublishKey(NodeId.of(node), slot, TestStateMachine.key(nextKeySeed++)));
    }

    private void rotate(long node) {
        machine.commit(new RotateNodeKey(NodeId.of(node)));
        publish(node, InterfaceSlot.SPARE);
        advance(node, KeyRotationPhase.MOVE_OUT);
        publish(node, InterfaceSlot.MAIN);
        advance(node, KeyRotationPhase.MOVE_BACK);
    }

    private void advance(long node, KeyRotationPhase from) {
        machine.commit(new AdvanceRotation(NodeId.of(node), from, false));
    }

    private List<Integer> generations(long node) {
        NodePublicKeys nodeKeys = machine.node(node).keys();
        return List.of(nodeKeys.generation(InterfaceSlot.MAIN), nodeKeys.generation(InterfaceSlot.SPARE));
    }

    private List<String> secrets() {
        return List.copyOf(machine.state.keyring().secrets().keySet());
    }

    @Test
    void publishedKeysGetActivePskGeneration() {
        assertEquals(PresharedKeyState.INITIAL, pskState());
        enable(1).orThrow();
        machine.join(token, 2).orThrow();
        assertEquals(List.of(0, 0), generations(1));
        assertEquals(List.of(1, 1), generations(2));

        machine.commit(new RotateNodeKey(NodeId.of(1)));
        publish(1, InterfaceSlot.SPARE);
        assertEquals(List.of(0, 1), generations(1));
        disable(1).orThrow();
        advance(1, KeyRotationPhase.MOVE_OUT);
        publish(1, InterfaceSlot.MAIN);
        assertEquals(List.of(0, 1), generations(1));
        assertEquals(new PresharedKeyState(1, false), pskState());
    }

    @Test
    void secretIsRetainedWhileAnyKeyReferencesIt() {
        enable(1).orThrow();
        rotate(1);
        disable(1).orThrow();
        assertEquals(List.of("preshared-key-1"), secrets());
        enable(2).orThrow();
        assertEquals(List.of("preshared-key-1", "preshared-key-2"), secrets());
        rotate(1);
        assertEquals(List.of(2, 2), generations(1));
        assertEquals(List.of("preshared-key-2"), secrets());
        disable(2).orThrow();
        machine.commit(new RemoveNode(NodeId.of(1), "gone"));
        assertEquals(List.of(), secrets());
        enable(3).orThrow();
        assertEquals(List.of("preshared-key-3"), secrets());
        disable(3).orThrow();
        assertEquals(List.of(), secrets());
    }

    @Test
    void enablingAndDisablingAreIdempotent() {
        disable(0).orThrow();
        assertEquals(PresharedKeyState.INITIAL, pskState());
        enable(1).orThrow();
        enable(2).orThrow();
        assertEquals(new PresharedKeyState(1, true), pskState());
        assertEquals(List.of("preshared-key-1"), secrets());
    }

    @Test
    void rejectsStaleGenerationOrOversizedSecret() {
        assertEquals(ProblemType.SEALING_OUTDATED, reasonOf(enable(2)));
        machine.assertRejects(ProblemType.SEALING_OUTDATED, SYSTEM, new SetPresharedKeys(1, 2, SECRET));
        machine.assertRejects(ProblemType.INVALID, SYSTEM, new SetPresharedKeys(1, 1, Bytes.of(new byte[8193])));
        enable(1).orThrow();
        assertEquals(ProblemType.SEALING_OUTDATED, reasonOf(disable(2)));
        assertEquals(new PresharedKeyState(1, true), pskState());
    }

    @Test
    void nodesAndTokensCannotEnablePsks() {
        for (Actor.Kind kind : List.of(Actor.Kind.PEER, Actor.Kind.MANAGER, Actor.Kind.TOKEN)) {
            Actor actor = new Actor(kind, NodeId.of(1).text(), "");
            machine.assertRejects(ProblemType.NOT_ALLOWED, actor, new SetPresharedKeys(1, 1, SECRET));
        }
    }

    @Test
    void ignoresPskGenerationSuppliedByJoiningNode() {
        var join = TestStateMachine.joinNode(token, 7, NodeRole.PEER);
        assertEquals(join.keys(), TestStateMachine.keys(7).withGeneration(0));
        NodePublicKeys keys = TestStateMachine.keys(7).withGeneration(9);
        assertEquals(
                join,
                new JoinNode(
                        join.token(), join.node(), join.role(), join.name(), keys, join.endpoints(), join.services()));
    }

    @Test
    void netmapOmitsPskGenerationsUntilEnabled() {
        String before = Json.mapper().writeValueAsString(netmap());
        assertFalse(before.contains("PskGeneration"), before);
        enable(1).orThrow();
        rotate(1);
        String after = Json.mapper().writeValueAsString(netmap());
        assertTrue(after.contains("\"mainPskGeneration\":1,\"sparePskGeneration\":1"), after);
        assertEquals(machine.state, StateCodec.decodeState(StateCodec.encode(machine.state)));
    }

    private Netmap netmap() {
        return Netmap.of(new ReplicatedStateView(machine.state)).orElseThrow();
    }
}
