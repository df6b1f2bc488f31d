package io.wgfabric.manager.rest;

import io.wgfabric.api.FabricView;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.node.TunnelReport;
import io.wgfabric.core.wire.ApiResponses.NodePairReports;
import io.wgfabric.core.wire.ApiResponses.PairInfo;
import io.wgfabric.manager.rest.routing.RestEndpointHelper;
import io.wgfabric.manager.rest.routing.RestExchange;
import java.util.List;
import java.util.Optional;

/**
 * REST endpoints that report connectivity between nodes. The data comes from heartbeats and is not confirmed by a
 * quorum.
 */
final class NodeConnectivityResource {
    /** Maximum number of nodes per page. In a mesh of 1,500 nodes, a full page is 4 MB. */
    static final int MAX_NODES = 100;

    private static final String DIRECT = "direct";
    private static final String RELAYED = "relayed";

    private final RestApiContext context;
    private final RestEndpointHelper support;

    NodeConnectivityResource(RestApiContext context, RestEndpointHelper support) {
        this.context = context;
        this.support = support;
    }

    /** Handles {@code GET /v1/nodes/ID/pairs}: lists the status of one node's tunnels to its peers. */
    void listForNode(RestExchange exchange) {
        String idOrName = exchange.pathParam("id");
        support.respondToRead(
                exchange,
                support.readForCaller(exchange),
                read -> RestEndpointHelper.page(
                        exchange,
                        read,
                        activePairs(read.view(), NodeResource.find(read.view(), idOrName)).stream(),
                        report -> report.other().text(),
                        report -> row(read.view(), report)));
    }

    /** Handles {@code GET /v1/mesh/pairs}: lists the status of the tunnels between all nodes. */
    void listForMesh(RestExchange exchange) {
        support.respondToRead(
                exchange,
                support.readLatest(),
                read -> RestEndpointHelper.page(
                        exchange,
                        MAX_NODES,
                        read,
                        read.view().nodes().stream(),
                        node -> node.id().text(),
                        node -> new NodePairReports(node.id(), activePairs(read.view(), node))));
    }

    /**
     * Returns the status reports for a node's tunnels to active members. An inactive node has none, regardless of
     * earlier reports.
     */
    private List<TunnelReport> activePairs(FabricView view, Node node) {
        return node.isActive()
                ? context.presence().pairs(node.id()).stream()
                        .filter(report -> activeNode(view, report.other()).isPresent())
                        .toList()
                : List.of();
    }

    private static Optional<Node> activeNode(FabricView view, NodeId id) {
        return view.node(id).filter(Node::isActive);
    }

    private static PairInfo row(FabricView view, TunnelReport report) {
        NodeId via = report.via();
        return new PairInfo(
                report.other(),
                view.node(report.other()).orElseThrow().name(),
                via == null ? DIRECT : RELAYED,
                via == null ? null : view.node(via).map(Node::name).orElse(null),
                report.handshakeSeconds());
    }
}
