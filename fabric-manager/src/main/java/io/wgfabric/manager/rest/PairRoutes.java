package io.wgfabric.manager.rest;

import io.wgfabric.api.FabricView;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.core.wire.ApiResponses.NodePairReports;
import io.wgfabric.core.wire.ApiResponses.PairInfo;
import io.wgfabric.core.wire.PairReport;
import java.util.List;
import java.util.Optional;

/** The routes that tell how nodes reach each other. This comes from heartbeats, and no majority confirms it. */
final class PairRoutes {
    /** The most nodes whose pairs are in one answer; in a mesh of 1,500 nodes that is 4 MB. */
    static final int MAX_NODES = 100;

    private static final String DIRECT = "direct";
    private static final String RELAYED = "relayed";

    private final Core core;
    private final Answers answers;

    PairRoutes(Core core, Answers answers) {
        this.core = core;
        this.answers = answers;
    }

    /** Answers {@code GET /v1/nodes/ID/pairs}. */
    void ofNode(Exchange exchange) {
        String named = exchange.pathParam("id");
        answers.laterRead(
                exchange,
                answers.newestFor(exchange),
                read -> Answers.page(
                        exchange,
                        read,
                        ofMembers(read.view(), NodeRoutes.find(read.view(), named)).stream(),
                        report -> report.other().text(),
                        report -> row(read.view(), report)));
    }

    /** Answers {@code GET /v1/mesh/pairs}. */
    void ofMesh(Exchange exchange) {
        answers.laterRead(
                exchange,
                answers.newest(),
                read -> Answers.page(
                        exchange,
                        MAX_NODES,
                        read,
                        read.view().nodes().stream(),
                        node -> node.id().text(),
                        node -> new NodePairReports(node.id(), ofMembers(read.view(), node))));
    }

    /**
     * Returns the pairs of a node with active members. A node that is not in the mesh now has no pairs, whatever was
     * said of it before.
     */
    private List<PairReport> ofMembers(FabricView view, Node node) {
        return node.isActive()
                ? core.presence().pairs(node.id()).stream()
                        .filter(report -> active(view, report.other()).isPresent())
                        .toList()
                : List.of();
    }

    private static Optional<Node> active(FabricView view, NodeId id) {
        return view.node(id).filter(Node::isActive);
    }

    private static PairInfo row(FabricView view, PairReport report) {
        NodeId via = report.via();
        return new PairInfo(
                report.other(),
                view.node(report.other()).orElseThrow().name(),
                via == null ? DIRECT : RELAYED,
                via == null ? null : view.node(via).map(Node::name).orElse(null),
                report.handshakeSeconds());
    }
}
