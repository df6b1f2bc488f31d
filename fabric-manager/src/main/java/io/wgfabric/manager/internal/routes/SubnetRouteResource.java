package io.wgfabric.manager.internal.routes;

import static io.wgfabric.manager.internal.nodes.NodeResource.NODE_ID;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ADMIN;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ITSELF;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.MANAGER;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.OPERATOR;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.VIEWER;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.GET;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.POST;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.PUT;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;

import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.api.routes.RouteApi.TagRoutes;
import io.wgfabric.client.internal.nodes.NodeMessages.SetHubRequest;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.ApproveRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.SetHub;
import io.wgfabric.core.internal.routes.RouteCommands.SetTagRoutes;
import io.wgfabric.manager.internal.nodes.NodeUpdater;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.Page;
import io.wgfabric.manager.internal.rest.routing.ReadResult;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.protocol.internal.wire.SetRoutesRequest;
import java.util.List;
import java.util.Map;

/** REST endpoints for the traffic that a node forwards: subnet routes, and the role of a hub. */
public final class SubnetRouteResource {
    private final NodeUpdater nodes;

    public SubnetRouteResource(NodeUpdater nodes) {
        this.nodes = nodes;
    }

    public List<ApiRoute> routes() {
        return List.of(
                route(PUT, "/v1/nodes/{id}/hub", this::setHub, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "setNodeHub")
                        .describedAs("Sets whether a node is a hub, which forwards traffic"
                                + " between nodes that have no tunnel to each other.")
                        .parameter(NODE_ID)
                        .accepts(SetHubRequest.class)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/advertised-routes", this::advertiseRoutes, ITSELF)
                        .named(ApiTag.AGENT, "advertiseRoutes")
                        .describedAs("Sets the subnet routes that a node advertises.")
                        .parameter(NODE_ID)
                        .accepts(SetRoutesRequest.class)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/routes", this::approveRoutes, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "approveRoutes")
                        .describedAs("Replaces the approved subset of a node's advertised subnet routes.")
                        .parameter(NODE_ID)
                        .query(
                                "same-site",
                                boolean.class,
                                "Make the node a standby router for subnets that another node already routes.")
                        .accepts(SetRoutesRequest.class)
                        .conditional()
                        .returns(NodeInfo.class),
                route(GET, "/v1/tag-routes", this::listTagRoutes, VIEWER, MANAGER)
                        .named(ApiTag.NODES, "listTagRoutes")
                        .describedAs("Lists the routes that are approved in advance, ordered by tag.")
                        .returnsPage(TagRoutes.class),
                route(POST, "/v1/tag-routes", this::setTagRoutes, ADMIN)
                        .named(ApiTag.NODES, "setTagRoutes")
                        .describedAs("Replaces the routes that are approved in advance for the nodes with one tag.")
                        .accepts(TagRoutes.class)
                        .returns(TagRoutes.class));
    }

    private Page<TagRoutes> listTagRoutes(RestExchange exchange) {
        ReadResult read = exchange.read();
        return exchange.page(
                read,
                read.view().cluster().stream().flatMap(cluster -> cluster.tagRoutes().entrySet().stream()),
                Map.Entry::getKey,
                entry -> new TagRoutes(entry.getKey(), entry.getValue()));
    }

    private TagRoutes setTagRoutes(RestExchange exchange) {
        TagRoutes body = exchange.parseBody(TagRoutes.class);
        exchange.call().submit(new SetTagRoutes(body.tag(), body.routes()));
        return body;
    }

    private NodeInfo setHub(RestExchange exchange) {
        SetHubRequest body = exchange.parseBody(SetHubRequest.class);
        return nodes.update(exchange, node -> new SetHub(node, body.hub()));
    }

    private NodeInfo advertiseRoutes(RestExchange exchange) {
        SetRoutesRequest body = exchange.parseBody(SetRoutesRequest.class);
        return nodes.updateOwn(
                exchange,
                node -> node.routing().advertised().equals(body.routes()),
                node -> new AdvertiseRoutes(node, body.routes()));
    }

    private NodeInfo approveRoutes(RestExchange exchange) {
        SetRoutesRequest body = exchange.parseBody(SetRoutesRequest.class);
        boolean sameSite = exchange.booleanParam("same-site");
        String ifMatch = exchange.ifMatch();
        return nodes.update(exchange, node -> new ApproveRoutes(node, body.routes(), sameSite, ifMatch));
    }
}
