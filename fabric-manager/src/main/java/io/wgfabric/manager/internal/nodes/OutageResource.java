package io.wgfabric.manager.internal.nodes;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.MANAGER;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.VIEWER;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.GET;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.validated;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.nodes.NodeApi.Outage;
import io.wgfabric.client.internal.nodes.NodeMessages.OutageList;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import java.util.List;
import java.util.stream.Stream;

/** The REST endpoint that lists outages, and previews those that a removal would cause. */
public final class OutageResource {
    /** The most nodes in one preview, whose IDs must fit in a request line. */
    private static final int MAX_NODES = 200;

    private final NodePresenceTracker presence;

    public OutageResource(NodePresenceTracker presence) {
        this.presence = presence;
    }

    public List<ApiRoute> routes() {
        return List.of(
                route(GET, "/v1/outages", this::list, VIEWER, MANAGER)
                        .named(ApiTag.NODES, "listOutages")
                        .describedAs(
                                "Lists the features that were lost with a removed manager, and how to repair them.")
                        .query(
                                "without",
                                String.class,
                                "Up to " + MAX_NODES
                                        + " comma-separated node IDs. Lists what their removal would break instead.")
                        .returns(OutageList.class),
                route(GET, "/v1/nodes/{id}/rename-outages", this::listAfterRename, VIEWER, MANAGER)
                        .named(ApiTag.NODES, "listRenameOutages")
                        .describedAs("Lists the DNS records and policy rules that renaming a node would break.")
                        .parameter(NodeResource.NODE_ID)
                        .returns(OutageList.class));
    }

    private OutageList listAfterRename(RestExchange exchange) {
        FabricStateView view = exchange.read().view();
        Node node = NodeResource.find(view, exchange.pathParam("id"));
        return new OutageList(OutageDetector.afterRename(view, node));
    }

    private OutageList list(RestExchange exchange) {
        String without = exchange.queryParam("without");
        List<NodeId> ids = without == null ? List.of() : validated(() -> parseIds(without));
        FabricStateView view = exchange.read().view();
        return exchange.expensive(() -> new OutageList(detect(view, ids)));
    }

    private static List<NodeId> parseIds(String text) {
        String[] ids = text.split(",", -1);
        if (ids.length > MAX_NODES) {
            throw new IllegalArgumentException("a preview covers at most " + MAX_NODES + " nodes");
        }
        return Stream.of(ids).map(NodeId::new).toList();
    }

    private List<Outage> detect(FabricStateView view, List<NodeId> without) {
        return without.isEmpty()
                ? OutageDetector.current(view, presence)
                : OutageDetector.without(
                        view,
                        without.stream().flatMap(id -> view.node(id).stream()).toList());
    }
}
