package io.wgfabric.core.internal.services;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.services.ServiceInfo;
import io.wgfabric.core.internal.replica.RequestExecutor;
import io.wgfabric.core.internal.services.ServiceCommands.RemoveService;
import io.wgfabric.core.internal.services.ServiceCommands.SetService;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;

/** Manages services through the commands of the state machine. */
public final class ServiceRegistry {
    private final RequestExecutor requests;

    public ServiceRegistry(RequestExecutor requests) {
        this.requests = requests;
    }

    public CompletionStage<ServiceInfo> set(Actor actor, RequestId request, NodeName name, String tag) {
        var command = new SetService(name, tag);
        return requests.write(
                actor,
                request,
                () -> command,
                view -> describe(view).stream()
                        .filter(service -> service.name().equals(name))
                        .findAny()
                        .orElseGet(() -> new ServiceInfo(name, tag, List.of())));
    }

    public CompletionStage<Revision> remove(Actor actor, RequestId request, NodeName name) {
        var command = new RemoveService(name);
        return requests.write(actor, request, () -> command, FabricStateView::revision);
    }

    /** Returns the services of a state, ordered by name. */
    public static List<ServiceInfo> describe(FabricStateView view) {
        Map<NodeName, Set<NodeName>> replicas = new HashMap<>();
        for (Node node : view.nodes()) {
            for (NodeName service : node.routing().services()) {
                replicas.computeIfAbsent(service, key -> new TreeSet<>()).add(node.name());
            }
        }
        return view.cluster().stream()
                .flatMap(cluster -> cluster.dns().services().entrySet().stream())
                .map(service -> new ServiceInfo(
                        service.getKey(),
                        service.getValue(),
                        List.copyOf(replicas.getOrDefault(service.getKey(), Set.of()))))
                .toList();
    }
}
