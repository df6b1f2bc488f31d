package io.wgfabric.scale.userspace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.agent.internal.paths.PathPhase;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.access.ClusterServices;
import io.wgfabric.scale.dataplane.KeyRotationDriver;
import io.wgfabric.scale.dataplane.SocketBufferDrops;
import io.wgfabric.scale.dataplane.UdpTrafficDriver;
import io.wgfabric.scale.dataplane.UdpTrafficDriver.NodePair;
import io.wgfabric.scale.dataplane.UdpTrafficDriver.UdpFlow;
import io.wgfabric.scale.probe.ProbeClient;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Base class for tests of applications that embed a peer. Each runs without privileges on a host of its own. */
abstract class UserspaceTestBase extends NamespaceTestBase {
    final KeyRotationDriver rotations = new KeyRotationDriver(cluster);
    private final UnprivilegedJvm jvm = new UnprivilegedJvm(network.directory().resolve("classes"));
    private final Map<NodeDriver, String> ids = new HashMap<>();

    UserspaceTestBase() {
        this(ClusterDriver.of(1, 0).withRoutedNetwork().start());
    }

    UserspaceTestBase(ClusterDriver cluster) {
        super(cluster, "scenario", "result");
    }

    /** @param arguments those of {@link PeerApplicationMain} */
    final NodeDriver addUserspacePeer(NamespaceTestHost host, Object... arguments) {
        NodeDriver node = cluster.createNode(NodeRole.PEER, host);
        node.launchUserspace(cluster.peerToken(), jvm.command(host, PeerApplicationMain.class, arguments));
        node.awaitReady();
        assertEquals(Optional.of("nobody"), helperOf(node).info().user());
        return node;
    }

    static ProcessHandle helperOf(NodeDriver node) {
        return node.host().process().children().findAny().orElseThrow();
    }

    /** Executes a command of the {@link RequestProbe}. */
    static String request(NodeDriver node, Object... command) {
        try (var probe = new ProbeClient(node.host(), RequestProbe.class)) {
            return probe.call(command);
        }
    }

    static void awaitResult(String expected, NodeDriver node, Object... command) {
        if (!Await.poll(TIMEOUT, () -> request(node, command).equals(expected))) {
            assertEquals(expected, request(node, command), node + " " + List.of(command));
        }
    }

    static void awaitReachable(NodeDriver from, Object to) {
        awaitResult("refused", from, "tcp", to, ClusterServices.ECHO_PORT);
    }

    static void awaitConnected(List<NodePair> pairs) {
        pairs.forEach(pair -> awaitReachable(pair.first(), pair.second().v4()));
    }

    /** Waits until both ends of a pair with traffic report the given path. */
    final void awaitPath(NodePair pair, PathPhase phase) {
        await(
                pair + " to be " + phase,
                () -> hasPath(pair.first(), pair.second(), phase) && hasPath(pair.second(), pair.first(), phase));
    }

    private boolean hasPath(NodeDriver from, NodeDriver to, PathPhase phase) {
        String id = ids.computeIfAbsent(
                to,
                node -> cluster.restClient()
                        .sendWithRetry("GET", "/v1/nodes/" + node, null)
                        .path("id")
                        .asString());
        return phase.text().equals(from.activeConnections().get(id));
    }

    /** Sends numbered datagrams in both directions of each pair during an action, and asserts that all arrive. */
    final void assertLossless(String scenario, List<NodePair> pairs, Duration interval, Runnable action) {
        List<UdpFlow> flows = measure(scenario, pairs, interval, action);
        assertEquals(
                List.of(),
                flows.stream().filter(flow -> flow.lost() != 0).toList(),
                () -> scenario + ", " + SocketBufferDrops.of(cluster.nodes()));
    }

    /** Sends numbered datagrams during an action. All flows must deliver before and after it. */
    final List<UdpFlow> measure(String scenario, List<NodePair> pairs, Duration interval, Runnable action) {
        awaitConnected(pairs);
        try (UdpTrafficDriver traffic = UdpTrafficDriver.start(cluster, pairs, interval)) {
            traffic.awaitDelivery(flow -> true, TIMEOUT);
            action.run();
            traffic.awaitDelivery(flow -> true, TIMEOUT);
            List<UdpFlow> flows = traffic.stop();
            table.addRow(
                    scenario,
                    "%d pairs, %d datagrams, %d lost, longest gap %.0f ms"
                            .formatted(
                                    pairs.size(),
                                    flows.stream().mapToLong(UdpFlow::sent).sum(),
                                    flows.stream().mapToLong(UdpFlow::lost).sum(),
                                    flows.stream()
                                            .mapToDouble(
                                                    flow -> flow.receiveStats().longestGapMillis())
                                            .max()
                                            .orElseThrow()));
            return flows;
        }
    }
}
