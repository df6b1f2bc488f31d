package io.wgfabric.manager.internal.configs;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.MANAGER;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.VIEWER;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.GET;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.UnavailableException;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.client.internal.configs.ConfigMessages.ConfigPin;
import io.wgfabric.client.internal.configs.ConfigMessages.SignedConfig;
import io.wgfabric.core.internal.command.StateReplica;
import io.wgfabric.core.internal.configs.ConfigProvider;
import io.wgfabric.core.internal.configs.NodeConfigFactory;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.manager.internal.nodes.NodeResource;
import io.wgfabric.manager.internal.rest.RestApiDependencies;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.AsyncRestResponder;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** REST endpoints for applications that deliver the configurations of nodes themselves. */
public final class ConfigResource {
    /** Shorter than a client waits for a response, also if the first read takes 2 seconds. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(8);

    private final FabricStateReplica fabric;
    private final ConfigProvider configs;
    private final AsyncRestResponder support;
    private final Set<CompletableFuture<StateVersion>> waiting = ConcurrentHashMap.newKeySet();

    public ConfigResource(RestApiDependencies context, AsyncRestResponder support) {
        fabric = context.fabric();
        configs = new ConfigProvider(context.keyring());
        this.support = support;
        // Otherwise a watch would notice only after MAX_WAIT that its manager has stopped.
        var unused = fabric.stopped()
                .thenAccept(reason -> waiting.forEach(
                        wait -> wait.completeExceptionally(new UnavailableException(reason, false, null))));
    }

    public List<ApiRoute> routes() {
        return List.of(
                route(GET, "/v1/nodes/{id}/config", this::show, VIEWER, MANAGER)
                        .named(ApiTag.NODES, "getNodeConfig")
                        .describedAs("Returns the signed configuration of an active manager or peer.")
                        .parameter(NodeResource.NODE_ID)
                        .query("digest", String.class, "Digest of the configuration that the caller has.")
                        .returns(SignedConfig.class)
                        .failsWith(409),
                route(GET, "/v1/config-pin", this::showPin, VIEWER, MANAGER)
                        .named(ApiTag.KEYS, "getConfigPin")
                        .describedAs("Returns the pin with which a node verifies its configurations.")
                        .returns(ConfigPin.class),
                route(GET, "/v1/revision", this::awaitRevision, VIEWER, MANAGER)
                        .named(ApiTag.CLUSTER, "awaitRevision")
                        .describedAs(
                                "Returns the version of the state, after waiting up to 8 seconds for a newer one than the caller has.")
                        .query("epoch", long.class, "Epoch of the version that the caller has. Default: 0.")
                        .query("revision", long.class, "Revision of that version. Default: 0.")
                        .returns(StateVersion.class));
    }

    private void show(RestExchange exchange) {
        String idOrName = exchange.pathParam("id");
        String known = exchange.queryParam("digest");
        support.respondToRead(exchange, read -> {
            FabricStateView view = read.view();
            NodeId node = NodeId.isValid(idOrName)
                    ? new NodeId(idOrName)
                    : NodeResource.find(view, idOrName).id();
            NodeConfigFactory factory = configs.factoryFor(view);
            String digest = factory.digest(node);
            return new SignedConfig(node, digest, digest.equals(known) ? null : factory.sign(node));
        });
    }

    private void showPin(RestExchange exchange) {
        support.respondToRead(exchange, read -> new ConfigPin(configs.caPin()));
    }

    private void awaitRevision(RestExchange exchange) {
        var known = new StateVersion(
                exchange.numberParam("epoch", 0L, 0, Long.MAX_VALUE),
                new Revision(exchange.numberParam("revision", 0L, 0, Long.MAX_VALUE)));
        support.respondAsync(exchange, support.readLatest().thenCompose(read -> {
            exchange.markStale(read.stale());
            StateVersion current = read.view().stateVersion();
            return read.stale() || !current.equals(known)
                    ? CompletableFuture.completedFuture(current)
                    : awaitNewer(known);
        }));
    }

    @SuppressWarnings("CollectionUndefinedEquality") // Futures are compared by identity.
    private CompletionStage<StateVersion> awaitNewer(StateVersion known) {
        var newer = new CompletableFuture<StateVersion>();
        Consumer<FabricStateView> check = view -> {
            if (known.isBefore(view.stateVersion())) {
                newer.complete(view.stateVersion());
            }
        };
        waiting.add(newer);
        StateReplica.Subscription subscription = fabric.watch(check);
        check.accept(fabric.view());
        return newer.completeOnTimeout(known, MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((version, failure) -> {
                    waiting.remove(newer);
                    subscription.close();
                });
    }
}
