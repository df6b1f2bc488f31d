package io.wgfabric.cli.flows;

import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.wire.FlowReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Sends the flow reports of nodes that have no agent. */
public final class SimulatedFlows {
    private final ManagerServer manager;
    private final Path nodeDirectories;

    public SimulatedFlows(ManagerServer manager, Path nodeDirectories) {
        this.manager = manager;
        this.nodeDirectories = nodeDirectories;
    }

    /** Lets a node report three connections of its own to a node name or IPv4 address. */
    public void report(String from, String to, int tcpPort, boolean allowed) throws IOException {
        send(
                from,
                List.of(new FlowReport.Entry(host(from), host(to), PortRange.Protocol.TCP, tcpPort, allowed, 3)),
                List.of());
    }

    public void reportOverflow(String from, long connections) throws IOException {
        send(from, List.of(), List.of(new FlowReport.Overflow(host(from), connections)));
    }

    private FlowReport.Host host(String text) {
        if (Character.isDigit(text.charAt(0))) {
            return new FlowReport.Host(Address.parse(text), null, null);
        }
        Node node = manager.fabric().view().node(NodeName.parse(text)).orElseThrow();
        return new FlowReport.Host(node.addresses().get(0), node.id(), node.name());
    }

    private void send(String reporter, List<FlowReport.Entry> entries, List<FlowReport.Overflow> overflows)
            throws IOException {
        var report = new FlowReport(
                TestCluster.newRequestId(), 0, 0, manager.fabric().view().stateVersion(), entries, overflows, 0);
        NodeClientFactory.of(new LocalNodeStore(nodeDirectories.resolve(reporter)))
                .call("POST", FlowReport.PATH, report, String.class);
    }
}
