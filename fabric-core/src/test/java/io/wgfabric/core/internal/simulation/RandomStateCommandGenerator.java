package io.wgfabric.core.internal.simulation;

import io.wgfabric.api.CommandRejection;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.internal.state.OperatorId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.InterfaceSlot;
import io.wgfabric.api.node.ManagerEndpoints;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.node.NodePublicKeys;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.OperatorRole;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.InternalCommand;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.core.internal.state.model.FabricState;
import io.wgfabric.protocol.internal.FeatureLevels;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;

/** Generates random commands that are usually valid in the current state. Node IDs are never reused. */
final class RandomStateCommandGenerator {
    static final Actor SYSTEM = Actor.system("simulation");

    private static final NodeEndpoints ENDPOINTS = new NodeEndpoints(List.of(Address.parse("192.0.2.1")), 51820, 51821);

    record GeneratedCommand(Actor actor, Command command) {}

    private long nodeCount;
    private long tokenCount;

    static Command bootstrap() {
        return new InternalCommand.BootstrapCluster(
                ClusterId.of(1),
                1,
                List.of(Prefix.parse("10.0.0.0/27"), Prefix.parse("fd00::/64")),
                Bytes.of(new byte[] {1}),
                new TreeMap<>(),
                new TreeMap<>(),
                new Operator(OperatorId.of(1), "admin", OperatorRole.ADMIN, Bytes.of(new byte[32])));
    }

    GeneratedCommand next(FabricState state, SplittableRandom random) {
        int roll = random.nextInt(20);
        if (roll < 4 || state.tokens().isEmpty()) {
            return new GeneratedCommand(SYSTEM, createToken(random));
        }
        if (roll < 12 || state.nodes().isEmpty()) {
            return join(random);
        }
        List<Node> nodes = new ArrayList<>(state.nodes().values());
        Node node = nodes.get(random.nextInt(nodes.size()));
        return new GeneratedCommand(
                SYSTEM,
                switch (roll) {
                    case 12 -> new Command.RemoveNode(node.id(), "decommissioned");
                    case 13 ->
                        new Command.QuarantineNode(
                                node.id(),
                                "suspicious traffic",
                                random.nextBoolean() ? null : Duration.ofHours(1 + random.nextInt(99)));
                    case 14 -> endQuarantine(nodes, node);
                    case 15 -> new Command.RevokeToken(recentToken(random), random.nextInt(6) == 0);
                    case 16 -> new InternalCommand.UpdateNode(node.id(), ENDPOINTS, node.services());
                    case 17 -> new InternalCommand.RecordRejection("192.0.2.7", CommandRejection.Reason.NOT_ALLOWED, 1);
                    default -> advanceRotation(nodes, node, random);
                });
    }

    private Command createToken(SplittableRandom random) {
        return new InternalCommand.CreateToken(
                TokenId.of(++tokenCount),
                random.nextInt(6) == 0 ? NodeRole.MGMT : NodeRole.PEER,
                null,
                random.nextBoolean()
                        ? Duration.ofSeconds(1 + random.nextInt(120))
                        : Duration.ofHours(1 + random.nextInt(99)),
                random.nextInt(4),
                new TreeSet<>(),
                null,
                false,
                false,
                null,
                null,
                null,
                null,
                null);
    }

    private TokenId recentToken(SplittableRandom random) {
        return TokenId.of(Math.max(1, tokenCount - random.nextInt(3)));
    }

    private GeneratedCommand join(SplittableRandom random) {
        TokenId token = recentToken(random);
        long number = ++nodeCount;
        NodeRole role = random.nextInt(8) == 0 ? NodeRole.MGMT : NodeRole.PEER;
        InternalCommand.JoinNode join = new InternalCommand.JoinNode(
                token,
                NodeId.of(number),
                role,
                null,
                new NodePublicKeys(key(2 * number), key(2 * number + 1)),
                ENDPOINTS,
                role == NodeRole.MGMT
                        ? new ManagerEndpoints("m:7443", "m:7800", FeatureLevels.LATEST, TestStateMachine.MANAGER_KEY)
                        : null);
        return new GeneratedCommand(new Actor(Actor.Kind.TOKEN, token.text(), "192.0.2.1"), join);
    }

    private static PublicKey key(long number) {
        return PublicKey.of(ByteBuffer.allocate(PublicKey.BYTES)
                .putLong(number)
                .put(31, (byte) 1)
                .array());
    }

    private static Command endQuarantine(List<Node> nodes, Node fallback) {
        for (Node node : nodes) {
            if (!node.isActive()) {
                Instant until = node.status().until();
                return until == null
                        ? new Command.ReleaseNode(node.id())
                        : new InternalCommand.EndQuarantine(node.id(), until);
            }
        }
        return new Command.RotateNodeKey(fallback.id());
    }

    private static Command advanceRotation(List<Node> nodes, Node fallback, SplittableRandom random) {
        for (Node node : nodes) {
            KeyRotation rotation = node.rotation();
            if (rotation != null) {
                return switch (rotation.phase()) {
                    case REKEY_SPARE ->
                        new InternalCommand.PublishKey(node.id(), InterfaceSlot.SPARE, key(random.nextLong()));
                    case REKEY_MAIN ->
                        new InternalCommand.PublishKey(node.id(), InterfaceSlot.MAIN, key(random.nextLong()));
                    default -> new InternalCommand.AdvanceRotation(node.id(), rotation.phase(), random.nextInt(5) == 0);
                };
            }
        }
        return new Command.RotateNodeKey(fallback.id());
    }
}
