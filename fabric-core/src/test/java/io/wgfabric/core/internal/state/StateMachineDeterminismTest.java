package io.wgfabric.core.internal.state;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.internal.state.KeyRotationPhase;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Token;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.ipam.IpamCommands.AddPool;
import io.wgfabric.core.internal.ipam.IpamCommands.ReleaseAddress;
import io.wgfabric.core.internal.ipam.IpamCommands.ReserveAddress;
import io.wgfabric.core.internal.keys.KeyCommands.AdvanceRotation;
import io.wgfabric.core.internal.keys.KeyCommands.PublishKey;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.managers.ManagerCommands.RecoverCluster;
import io.wgfabric.core.internal.nodes.NodeCommands.ApproveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.EndQuarantine;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.ReleaseNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import io.wgfabric.core.internal.tokens.TokenCommands.RevokeToken;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the state machine is deterministic. On random command logs, it must never throw and two replicas must stay
 * identical.
 */
@Tag("slow")
class StateMachineDeterminismTest {
    private static final int LOG_LENGTH = 1_500;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void replicasAgreeAfterEveryCommandAndSnapshot(long seed) {
        Random random = new Random(seed);
        TestStateMachine first = TestStateMachine.bootstrapped("10.0.0.0/26", "fd00::/64");
        TestStateMachine second = TestStateMachine.bootstrapped("10.0.0.0/26", "fd00::/64");
        for (int i = 0; i < LOG_LENGTH; i++) {
            first.now = first.now.plusSeconds(random.nextInt(600) - 60);
            CommandEnvelope envelope = randomEnvelope(random, first, i);
            String context = "seed " + seed + ", command " + i + ": " + envelope.command();
            assertEquals(first.apply(envelope), second.apply(envelope), context);
            checkInvariants(first.state, context);
            if (i % 100 == 0) {
                byte[] snapshot = StateCodec.encode(first.state);
                second.state = StateCodec.decodeState(snapshot);
                assertArrayEquals(snapshot, StateCodec.encode(second.state), context);
                assertEquals(first.state, second.state, context);
            }
        }
        assertEquals(StateCodec.digest(first.state), StateCodec.digest(second.state));
        checkAudit(first.state);
    }

    static CommandEnvelope randomEnvelope(Random random, TestStateMachine machine, int i) {
        TokenId token = TokenId.of(random.nextInt(12));
        NodeId node = NodeId.of(random.nextInt(90));
        NodeRole role = random.nextInt(8) == 0 ? NodeRole.MGMT : NodeRole.PEER;
        Actor actor = TestStateMachine.SYSTEM;
        Command command;
        switch (random.nextInt(12)) {
            case 0 -> {
                CreateToken template = machine.createToken(random.nextInt(12), role, random.nextInt(4));
                command = random.nextBoolean() ? template : withApproval(template);
            }
            case 1 -> command = new RevokeToken(token, random.nextInt(6) == 0);
            case 2, 3, 4 -> {
                actor = new Actor(Actor.Kind.TOKEN, token.text(), "192.0.2.9");
                command = TestStateMachine.joinNode(token, random.nextInt(90), role);
            }
            case 5 ->
                command = random.nextInt(10) == 0
                        ? new RecoverCluster(
                                Objects.requireNonNull(machine.state.cluster()).epoch() + random.nextInt(2),
                                node,
                                "random")
                        : new RemoveNode(node, "random");
            case 6 ->
                command = new QuarantineNode(
                        node, "random", random.nextBoolean() ? null : Duration.ofSeconds(1 + random.nextInt(900)));
            case 7 -> command = randomActivation(random, machine.state, node);
            case 8 -> command = new RotateNodeKey(node);
            case 9, 10 -> command = randomAddressCommand(random);
            default -> command = randomRotationStep(random, machine.state, node);
        }
        boolean reuseRequestId = i > 10 && random.nextInt(20) == 0;
        return TestStateMachine.envelope(
                machine.now, actor, new RequestId("s" + (reuseRequestId ? i - 1 - random.nextInt(9) : i)), command);
    }

    private static Command randomAddressCommand(Random random) {
        Address address = random.nextInt(4) == 0
                ? Prefix.parse("fd00::/64").at(random.nextInt(40))
                : Prefix.parse("10.0.0.0/26").at(random.nextInt(64));
        return switch (random.nextInt(8)) {
            case 0 -> new AddPool(Prefix.parse("10.0." + random.nextInt(4) + ".64/29"));
            case 1, 2, 3 -> new ReserveAddress(address, new NodeName("node" + random.nextInt(90)));
            case 4, 5, 6 -> new ReleaseAddress(address);
            default -> new TestStateMachine().createTokenWithAddress(random.nextInt(12), address);
        };
    }

    private static Command withApproval(CreateToken base) {
        Duration grace = Duration.ofSeconds(90);
        return new CreateToken(
                base.token(),
                base.role(),
                null,
                base.ttl(),
                base.uses(),
                base.tags(),
                null,
                true,
                true,
                grace,
                null,
                null,
                null,
                null,
                null);
    }

    private static Command randomActivation(Random random, FabricState state, NodeId fallback) {
        List<Node> inactive =
                state.nodes().values().stream().filter(node -> !node.isActive()).toList();
        if (inactive.isEmpty()) {
            return new ReleaseNode(fallback);
        }
        Node node = inactive.get(random.nextInt(inactive.size()));
        if (node.isPending()) {
            return new ApproveNode(node.id());
        }
        Instant until = node.status().until();
        return until == null ? new ReleaseNode(node.id()) : new EndQuarantine(node.id(), until);
    }

    private static Command randomRotationStep(Random random, FabricState state, NodeId fallback) {
        List<Node> rotating = state.nodes().values().stream()
                .filter(node -> node.rotation() != null)
                .toList();
        if (rotating.isEmpty()) {
            return new RotateNodeKey(fallback);
        }
        Node node = rotating.get(random.nextInt(rotating.size()));
        KeyRotation rotation = node.rotation();
        if (rotation == null || random.nextInt(10) == 0) {
            return new AdvanceRotation(node.id(), KeyRotationPhase.MOVE_OUT, random.nextBoolean());
        }
        return switch (rotation.phase()) {
            case REKEY_SPARE -> new PublishKey(node.id(), InterfaceSlot.SPARE, TestStateMachine.key(random.nextLong()));
            case REKEY_MAIN -> new PublishKey(node.id(), InterfaceSlot.MAIN, TestStateMachine.key(random.nextLong()));
            default -> new AdvanceRotation(node.id(), rotation.phase(), random.nextInt(5) == 0);
        };
    }

    private static void checkInvariants(FabricState state, String context) {
        Set<Address> addresses = new HashSet<>();
        Set<PublicKey> keys = new HashSet<>();
        boolean rekeysSpare = false;
        boolean usesSpare = false;
        for (Node node : state.nodes().values()) {
            for (Address address : node.addresses()) {
                assertTrue(addresses.add(address), context);
                assertEquals(node.id(), state.addresses().leases().get(address), context);
            }
            for (InterfaceSlot slot : InterfaceSlot.values()) {
                assertTrue(keys.add(node.keys().key(slot)), context);
            }
            KeyRotation rotation = node.rotation();
            rekeysSpare |= rotation != null && rotation.phase() == KeyRotationPhase.REKEY_SPARE;
            usesSpare |= rotation != null && rotation.usesSpare();
        }
        assertEquals(addresses, state.addresses().leases().keySet(), context);
        state.addresses().reserved().forEach((address, name) -> {
            NodeId holder = state.addresses().leases().get(address);
            assertTrue(holder == null || holder.equals(state.nodeTable().names().get(name)), context);
        });
        assertEquals(keys, state.nodeTable().keys().keySet(), context);
        assertTrue(
                !(rekeysSpare && usesSpare),
                "a spare interface is being rekeyed while it may carry traffic: " + context);
        for (Token token : state.tokens().values()) {
            assertTrue(token.uses() == 0 || token.used() <= token.uses(), context);
            for (NodeId member : token.nodes()) {
                assertEquals(token.id(), state.find(member).orElseThrow().token(), context);
            }
        }
    }

    private static void checkAudit(FabricState state) {
        List<AuditEntry> entries = new ArrayList<>(state.auditEntries());
        Bytes previousHash = Bytes.of(new byte[32]);
        for (AuditEntry entry : entries) {
            assertTrue(AuditLogHashChain.verify(previousHash, entry), "invalid hash in audit entry " + entry.number());
            previousHash = entry.hash();
        }
        assertEquals(previousHash, state.audit().lastHash());
    }
}
