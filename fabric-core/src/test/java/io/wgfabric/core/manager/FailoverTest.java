package io.wgfabric.core.manager;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.Bytes;
import io.wgfabric.api.Command;
import io.wgfabric.api.DeviceSpec;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.GatewaySettings;
import io.wgfabric.api.MeshSettings;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Revision;
import io.wgfabric.api.Role;
import io.wgfabric.api.TokenId;
import io.wgfabric.api.Topology;
import io.wgfabric.core.log.InProcessLog;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.presence.Presence;
import io.wgfabric.core.replica.ReplicatedFabric;
import io.wgfabric.core.state.Commands;
import io.wgfabric.core.state.InternalCommand;
import io.wgfabric.core.state.Levels;
import io.wgfabric.core.wire.DeviceReport;
import io.wgfabric.core.wire.Heartbeat;
import io.wgfabric.core.wire.HeartbeatAnswer;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Two hubs are the gateways of a phone and the routers of one site. */
class FailoverTest {
    private static final NodeId FIRST = NodeId.of(1);
    private static final NodeId SECOND = NodeId.of(2);
    private static final NodeId PHONE = NodeId.of(9);
    private static final Prefix POOL = Prefix.parse("10.0.0.0/24");
    private static final Prefix SITE = Prefix.parse("192.168.7.0/24");
    private static final Endpoint HOME = Endpoint.parse("203.0.113.9:40000");

    private Instant now = Commands.START;
    private final ReplicatedFabric fabric = ReplicatedFabric.open(new InProcessLog(), () -> now);
    private final Presence presence = new Presence(() -> now);
    private final Set<NodeId> unplugged = new HashSet<>();
    private final Map<NodeId, Instant> handshakes = new HashMap<>();
    private int requests;

    @BeforeEach
    void found() {
        submit(Commands.bootstrap(POOL.toString()));
        submit(new InternalCommand.RaiseLevel(Levels.NEWEST));
        submit(new Commands().createToken(1, Role.PEER, 2));
        for (int number = 1; number <= 2; number++) {
            NodeId node = NodeId.of(number);
            submit(Commands.joinNode(TokenId.of(1), number, Role.PEER));
            submit(new InternalCommand.OfferRoutes(node, List.of(POOL, SITE)));
            submit(new Command.SetHub(node, true));
            submit(new Command.ApproveRoutes(node, List.of(SITE), true));
        }
        DeviceSpec phone = new DeviceSpec(
                PHONE,
                new NodeName("phone"),
                Commands.key(9),
                List.of(),
                new TreeSet<>(),
                List.of(),
                false,
                null,
                null);
        submit(new InternalCommand.SetGateways(
                new GatewaySettings(Commands.key(8), "vpn", 51_822, List.of()),
                List.of(FIRST, SECOND),
                fabric.view().sealingKeyState().generation(),
                Bytes.parseHex("01"),
                List.of(),
                List.of(phone)));
        handshakes.put(FIRST, now);
        pass(10, FIRST, SECOND);
    }

    @AfterEach
    void close() {
        fabric.close();
    }

    private void submit(Command command) {
        fabric.submit(Commands.SYSTEM, new RequestId("r" + requests++), command)
                .toCompletableFuture()
                .join()
                .orThrow();
    }

    private void pass(int seconds, NodeId... heard) {
        for (int second = 0; second < seconds; second++) {
            now = now.plusSeconds(1);
            for (NodeId node : heard) {
                Heartbeat.Carrying carrying = new Heartbeat.Carrying(
                        unplugged.contains(node) ? List.of(SITE) : List.of(),
                        Stream.ofNullable(handshakes.get(node))
                                .map(at -> new DeviceReport(
                                        PHONE, HOME, Duration.between(at, now).toMillis(), 1, 1))
                                .toList());
                presence.heard(
                        node,
                        new Heartbeat(
                                1,
                                Revision.ZERO,
                                Revision.ZERO,
                                "1",
                                "test",
                                0,
                                null,
                                null,
                                null,
                                null,
                                null,
                                null,
                                null,
                                carrying));
            }
            new Failover(fabric.view(), presence).due().forEach(this::submit);
        }
    }

    private void assertCarries(NodeId router) {
        assertEquals(
                List.of(router),
                Netmap.of(fabric.view()).orElseThrow().members().stream()
                        .filter(member -> member.routes() != null)
                        .map(Netmap.Member::id)
                        .toList());
    }

    private Node node(NodeId id) {
        return fabric.view().node(id).orElseThrow();
    }

    private List<HeartbeatAnswer.Call> calls(boolean led) {
        return Objects.requireNonNull(new Failover(fabric.view(), presence).dutyOf(node(SECOND), led))
                .calls();
    }

    @Test
    void aSilentRouterIsReplaced_andStandsByWhenItIsBack() {
        pass(5, SECOND);
        assertCarries(FIRST);
        pass(1, SECOND);
        assertCarries(SECOND);
        pass(60, FIRST, SECOND);
        assertCarries(SECOND);
    }

    @Test
    void aRouterWithoutALineIsReplacedOnlyByOneThatHasOne() {
        unplugged.addAll(List.of(FIRST, SECOND));
        pass(10, FIRST, SECOND);
        assertCarries(FIRST);
        unplugged.remove(SECOND);
        pass(1, FIRST, SECOND);
        assertCarries(SECOND);
    }

    @Test
    void nothingMovesWhenTheManagersHearNeither() {
        pass(1, SECOND);
        pass(60);
        pass(2, SECOND);
        pass(10, FIRST, SECOND);
        assertCarries(FIRST);
    }

    @Test
    void quarantineAndRemovalHandOverInTheSameDecision() {
        submit(new Command.QuarantineNode(FIRST, "odd"));
        assertCarries(SECOND);
        submit(new Command.ReleaseNode(FIRST));
        assertCarries(SECOND);
        submit(new Command.RemoveNode(SECOND, "old"));
        assertCarries(FIRST);
    }

    @Test
    void aDeviceIsCalled_andMovesOnlyWithAHandshake() {
        assertEquals(List.of(), calls(true));
        pass(6, SECOND);
        assertEquals(List.of(new HeartbeatAnswer.Call(PHONE, HOME)), calls(true));
        assertEquals(List.of(), calls(false));
        assertEquals(FIRST, node(PHONE).routing().gateway());

        handshakes.put(SECOND, now);
        pass(1, SECOND);
        assertEquals(List.of(), calls(true));
        pass(10, SECOND, FIRST);
        assertEquals(SECOND, node(PHONE).routing().gateway());
    }

    private List<NodeId> hubsOfSpokes() {
        return Netmap.of(fabric.view()).orElseThrow().members().stream()
                .filter(Netmap.Member::isHub)
                .map(Netmap.Member::id)
                .toList();
    }

    @Test
    void spokesLeaveAHubThatIsLongSilentWhileAnotherIsHeard() {
        NodeId third = NodeId.of(3);
        submit(new Commands().createToken(2, Role.PEER, 1));
        submit(Commands.joinNode(TokenId.of(2), 3, Role.PEER));
        submit(new InternalCommand.OfferRoutes(third, List.of(POOL)));
        submit(new Command.SetHub(third, true));
        submit(new Command.SetMeshPolicy(new MeshSettings(Topology.HUB, null)));
        pass(5, FIRST, SECOND, third);
        pass(30, FIRST, SECOND);
        assertEquals(List.of(FIRST, SECOND, third), hubsOfSpokes(), "it may be starting again");
        pass(15, FIRST, SECOND);
        assertEquals(List.of(FIRST, SECOND), hubsOfSpokes());
        pass(2, FIRST, SECOND, third);
        assertEquals(List.of(FIRST, SECOND, third), hubsOfSpokes());

        pass(60);
        pass(4, FIRST);
        assertEquals(
                List.of(FIRST, SECOND, third), hubsOfSpokes(), "all were silent, so the managers' line had failed");
    }
}
