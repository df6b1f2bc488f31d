package io.wgfabric.manager.rest;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.Command.CreateOperator;
import io.wgfabric.api.Command.RevokeOperator;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.RejectedException;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.node.ManagerEndpoints;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.security.IdentityProvider;
import io.wgfabric.api.security.Operator;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.manager.ClusterKeyring;
import io.wgfabric.core.wire.ApiRequests.CreateOperatorRequest;
import io.wgfabric.core.wire.ApiRequests.IdentityProviderSettings;
import io.wgfabric.core.wire.ApiResponses.IdentityProviderResponse;
import io.wgfabric.core.wire.CreateOperatorResponse;
import io.wgfabric.core.wire.OperatorInfo;
import io.wgfabric.manager.rest.routing.ApiCaller;
import io.wgfabric.manager.rest.routing.RestEndpointHelper;
import io.wgfabric.manager.rest.routing.RestExchange;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** REST endpoints for operator credentials and the identity provider settings. */
final class OperatorResource {

    private final RestApiContext context;
    private final RestEndpointHelper support;

    OperatorResource(RestApiContext context, RestEndpointHelper support) {
        this.context = context;
        this.support = support;
    }

    void create(RestExchange exchange) {
        Operator operator = parseOperator(RestEndpointHelper.parseBody(exchange, CreateOperatorRequest.class));
        support.respondAsync(
                exchange,
                context.fabric()
                        .submit(
                                exchange.caller().actor(),
                                RestEndpointHelper.requestId(exchange),
                                new CreateOperator(operator)),
                201,
                outcome -> {
                    outcome.orThrow();
                    return createdResponse(operator, context.fabric().view(), context.keyring());
                });
    }

    void list(RestExchange exchange) {
        support.respondToRead(
                exchange,
                support.readLatest(),
                read -> RestEndpointHelper.page(
                        exchange,
                        read,
                        read.view().operators().stream(),
                        operator -> operator.id().text(),
                        OperatorInfo::of));
    }

    void revoke(RestExchange exchange) {
        ApiCaller caller = exchange.caller();
        RequestId requestId = RestEndpointHelper.requestId(exchange);
        support.respondNoContent(
                exchange,
                resolveId(exchange.pathParam("operator"))
                        .thenCompose(operator ->
                                context.fabric().submit(caller.actor(), requestId, new RevokeOperator(operator)))
                        .thenApply(outcome -> outcome.orThrow()));
    }

    void showProvider(RestExchange exchange) {
        support.respondToRead(
                exchange,
                support.readLatest(),
                read -> toResponse(read.view().cluster().map(Cluster::provider).orElse(null)));
    }

    void setProvider(RestExchange exchange) {
        IdentityProvider provider;
        try {
            provider = RestEndpointHelper.parseBody(exchange, IdentityProviderSettings.class)
                    .provider();
        } catch (IllegalArgumentException e) {
            throw RestEndpointHelper.invalid(String.valueOf(e.getMessage()));
        }
        submit(exchange, provider);
    }

    void removeProvider(RestExchange exchange) {
        submit(exchange, null);
    }

    private void submit(RestExchange exchange, @Nullable IdentityProvider provider) {
        Command command = new Command.SetIdentityProvider(provider);
        support.respondAsync(
                exchange,
                context.fabric().submit(exchange.caller().actor(), RestEndpointHelper.requestId(exchange), command),
                200,
                outcome -> {
                    outcome.orThrow();
                    return toResponse(provider);
                });
    }

    private static IdentityProviderResponse toResponse(@Nullable IdentityProvider provider) {
        return new IdentityProviderResponse(provider == null ? null : IdentityProviderSettings.of(provider));
    }

    /**
     * Resolves an operator ID or name to an ID. An ID is returned unchecked, so that a retried command gets the
     * original response.
     */
    private CompletionStage<OperatorId> resolveId(String idOrName) {
        return OperatorId.isValid(idOrName)
                ? CompletableFuture.completedFuture(new OperatorId(idOrName))
                : support.readLatest().thenApply(read -> findByName(read.view(), idOrName));
    }

    private static OperatorId findByName(FabricView view, String name) {
        return view.operators().stream()
                .filter(operator -> operator.name().equals(name))
                .map(Operator::id)
                .findFirst()
                .orElseThrow(() -> new RejectedException(
                        new Rejection(Reason.OPERATOR_UNKNOWN, "operator not found; see 'fabric operator list'")));
    }

    private static Operator parseOperator(CreateOperatorRequest body) {
        try {
            return body.operator();
        } catch (IllegalArgumentException e) {
            throw RestEndpointHelper.invalid(String.valueOf(e.getMessage()));
        }
    }

    private static CreateOperatorResponse createdResponse(Operator operator, FabricView view, ClusterKeyring keyring) {
        return new CreateOperatorResponse(
                operator.id(),
                operator.name(),
                operator.access().text(),
                keyring.cluster(),
                view.managers().stream()
                        .filter(Node::isActive)
                        .map(Node::services)
                        .filter(Objects::nonNull)
                        .map(ManagerEndpoints::api)
                        .toList(),
                Certificates.encode(keyring.ca().certificate()));
    }
}
