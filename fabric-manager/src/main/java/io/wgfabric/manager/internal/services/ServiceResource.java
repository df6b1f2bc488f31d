package io.wgfabric.manager.internal.services;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.MANAGER;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.NODE;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.OPERATOR;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.VIEWER;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.DELETE;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.GET;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.PUT;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.validated;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.services.ServiceInfo;
import io.wgfabric.client.internal.services.ServiceMessages.SetServiceRequest;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.services.ServiceCommands.RemoveService;
import io.wgfabric.core.internal.services.ServiceCommands.SetService;
import io.wgfabric.core.internal.services.ServiceRegistry;
import io.wgfabric.manager.internal.rest.routing.ApiParameter;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.Page;
import io.wgfabric.manager.internal.rest.routing.ReadResult;
import io.wgfabric.manager.internal.rest.routing.RestBody;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.protocol.internal.wire.ReplicaStatus;
import java.util.List;
import java.util.function.BiPredicate;

/** REST endpoints for services. Nodes announce their services in heartbeats. */
public final class ServiceResource {
    private static final ApiParameter SERVICE =
            ApiParameter.path("service", NodeName.class, "Name of the service, without the domain.");

    private final FabricStateReplica fabric;
    private final BiPredicate<NodeId, FabricStateView> isApplied;

    /** @param isApplied whether a node and its peers have applied a state */
    public ServiceResource(FabricStateReplica fabric, BiPredicate<NodeId, FabricStateView> isApplied) {
        this.fabric = fabric;
        this.isApplied = isApplied;
    }

    public List<ApiRoute> routes() {
        return List.of(
                route(GET, "/v1/services", this::list, VIEWER, MANAGER)
                        .named(ApiTag.SERVICES, "listServices")
                        .describedAs("Lists services with their current replicas, ordered by name.")
                        .returnsPage(ServiceInfo.class),
                route(PUT, "/v1/services/{service}", this::set, OPERATOR, MANAGER)
                        .named(ApiTag.SERVICES, "setService")
                        .describedAs("Creates a service, or changes its tag.")
                        .parameter(SERVICE)
                        .accepts(SetServiceRequest.class)
                        .returns(ServiceInfo.class),
                route(DELETE, "/v1/services/{service}", this::remove, OPERATOR, MANAGER)
                        .named(ApiTag.SERVICES, "removeService")
                        .describedAs("Removes a service.")
                        .parameter(SERVICE),
                route(GET, "/v1/services/{service}/replica", this::showReplica, NODE)
                        .named(ApiTag.AGENT, "getReplicaStatus")
                        .describedAs("Returns whether the name of a service resolves to the requesting node.")
                        .parameter(SERVICE)
                        .returns(ReplicaStatus.class));
    }

    private Page<ServiceInfo> list(RestExchange exchange) {
        ReadResult read = exchange.read();
        return exchange.page(
                read,
                ServiceRegistry.describe(read.view()).stream(),
                service -> service.name().text(),
                service -> service);
    }

    private ServiceInfo set(RestExchange exchange) {
        String tag = exchange.parseBody(SetServiceRequest.class).tag();
        NodeName name = name(exchange);
        exchange.call().submit(new SetService(name, tag));
        return ServiceRegistry.describe(fabric.view()).stream()
                .filter(service -> service.name().equals(name))
                .findAny()
                .orElseGet(() -> new ServiceInfo(name, tag, List.of()));
    }

    private RestBody remove(RestExchange exchange) {
        exchange.call().submit(new RemoveService(name(exchange)));
        return RestBody.NO_CONTENT;
    }

    private ReplicaStatus showReplica(RestExchange exchange) {
        NodeName service = name(exchange);
        FabricStateView view = exchange.read().confirmedView();
        Node node = view.node(new NodeId(exchange.actor().id())).orElse(null);
        if (node == null) {
            return new ReplicaStatus(false, false, false);
        }
        return new ReplicaStatus(
                view.cluster().orElseThrow().dns().isEligible(node, service),
                node.routing().services().contains(service),
                isApplied.test(node.id(), view));
    }

    private static NodeName name(RestExchange exchange) {
        return validated(() -> new NodeName(exchange.pathParam("service")));
    }
}
