package io.wgfabric.manager.rest;

import io.wgfabric.api.FabricStateView;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.node.TunnelStatus;
import io.wgfabric.core.wire.ApiResponses.NodeTunnelReports;
import io.wgfabric.core.wire.ApiResponses.PairInfo;
import io.wgfabric.manager.rest.routing.AsyncRestResponder;
import io.wgfabric.manager.rest.routing.RestExchange;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** REST endpoints that report the tunnels between nodes. The data comes from heartbeats, not from a quorum. */
final class NodeConnectivityResource {
    /** Maximum number of nodes per page. In a mesh of 1,500 nodes, a full page is 4 MB. */
    static final int MAX_NODES = 100;

    private final RestApiDependencies context;
    private final AsyncRestResponder support;

    NodeConnectivityResource(RestApiDependencies context, AsyncRestResponder support) {
        this.context = context;
        this.support = support;
    }

    void listForNode(RestExchange exchange) {
        String idOrName = exchange.pathParam("id");
        support.respondToRead(exchange, support.readForCaller(exchange), read -> {
            FabricStateView view = read.view();
            Stream<TunnelStatus> reports = activePairs(view, NodeResource.find(view, idOrName)).stream();
            return exchange.page(read, reports, report -> report.other().text(), report -> row(view, report));
        });
    }

    void listForMesh(RestExchange exchange) {
        support.respondToRead(exchange, read -> {
            FabricStateView view = read.view();
            Function<Node, NodeTunnelReports> row = node -> new NodeTunnelReports(node.id(), activePairs(view, node));
            Stream<Node> nodes = view.nodes().stream();
            return exchange.page(MAX_NODES, read, nodes, node -> node.id().text(), row);
        });
    }

    private List<TunnelStatus> activePairs(FabricStateView view, Node node) {
        return node.isActive()
                ? context.presence().pairs(node.id()).stream()
                        .filter(report ->
                                view.node(report.other()).filter(Node::isActive).isPresent())
                        .toList()
                : List.of();
    }

    private static PairInfo row(FabricStateView view, TunnelStatus report) {
        NodeId via = report.via();
        return new PairInfo(
                report.other(),
                view.node(report.other()).orElseThrow().name(),
                via == null ? "direct" : "relayed",
                via == null ? null : view.node(via).map(Node::name).orElse(null),
                report.handshakeSeconds());
    }
}
