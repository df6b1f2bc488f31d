package io.wgfabric.scale.userspace;

import io.wgfabric.agent.internal.paths.PathPhase;
import io.wgfabric.api.net.Address;
import io.wgfabric.scale.dataplane.TcpStallMonitor;
import io.wgfabric.scale.dataplane.UdpTrafficDriver.NodePair;
import io.wgfabric.scale.policy.FlowDriver;
import io.wgfabric.scale.policy.FlowDriver.Flow;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;

/** A manager, an ordinary agent and two userspace peers, so that a pair has a userspace peer at one end or at both. */
abstract class ThreePeerTestBase extends UserspaceTestBase {
    /** Three times the overlay's MTU. */
    private static final int FRAGMENTED_BYTES = 4_260;

    final NodeDriver app1 = addUserspacePeer(addHost("app1"));
    final NodeDriver agent = addPeer("agent");
    final NodeDriver app2 = addUserspacePeer(addHost("app2"));
    final List<NodeDriver> peers = List.of(app1, agent, app2);
    final List<NodePair> pairs = NodePair.all(peers);
    final FlowDriver flows = new FlowDriver();

    /** Prepares a TCP, a UDP and a fragmented UDP flow to each address. */
    final List<Flow> open(NodeDriver client, NamespaceTestHost server, List<Address> addresses, int port) {
        List<Flow> opened = new ArrayList<>();
        for (Address to : addresses) {
            Address from = to.isV4() ? client.v4() : client.v6();
            opened.add(flows.open(client.host(), from, server, to, "tcp/" + port));
            opened.add(flows.open(client.host(), from, server, to, "udp/" + port));
            opened.add(flows.open(client.host(), from, server, to, "udp/" + port, FRAGMENTED_BYTES));
        }
        return opened;
    }

    /** Prepares flows from each peer to each other one. */
    final List<Flow> openAll(int... ports) {
        List<Flow> opened = new ArrayList<>();
        for (int port : ports) {
            peers.forEach(to ->
                    others(to).forEach(from -> opened.addAll(open(from, to.host(), List.of(to.v4(), to.v6()), port))));
        }
        return opened;
    }

    final List<NodeDriver> others(NodeDriver node) {
        return peers.stream().filter(other -> other != node).toList();
    }

    /** Asserts that exactly these flows carry data, in both directions. */
    final void assertExchange(List<Flow> expected) {
        flows.request(expected);
        flows.push(expected);
    }

    /** Asserts that TCP streams into, between and out of the userspace peers survive an action. */
    final void assertStreamsSurvive(Runnable action) {
        try (var inbound = TcpStallMonitor.between(agent, app1);
                var between = TcpStallMonitor.between(app1, app2);
                var outbound = TcpStallMonitor.between(app2, agent)) {
            action.run();
            List.of(inbound, between, outbound).forEach(TcpStallMonitor::awaitDelivery);
        }
    }

    final void awaitPaths(PathPhase phase) {
        pairs.forEach(pair -> awaitPath(pair, phase));
    }

    @AfterEach
    final void closeFlows() {
        flows.closeFlows();
    }
}
