package io.wgfabric.manager.internal.rest;

import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.validated;

import io.wgfabric.api.CommandRejectedException;
import io.wgfabric.api.CommandRejection;
import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.internal.state.OperatorId;
import io.wgfabric.api.internal.state.User;
import io.wgfabric.api.node.ManagerEndpoints;
import io.wgfabric.core.internal.command.Command.CreateOperator;
import io.wgfabric.core.internal.command.Command.RevokeOperator;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.manager.ClusterKeyring;
import io.wgfabric.core.internal.service.DefaultUserDirectory;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.CreateOperatorRequest;
import io.wgfabric.manager.internal.rest.messages.CreateOperatorResponse;
import io.wgfabric.manager.internal.rest.messages.OperatorInfo;
import io.wgfabric.manager.internal.rest.messages.UserMessages;
import io.wgfabric.manager.internal.rest.routing.AsyncRestResponder;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.protocol.internal.crypto.Certificates;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** REST endpoints for operator credentials. */
final class OperatorCredentialResource {

    private final RestApiDependencies context;
    private final AsyncRestResponder support;

    OperatorCredentialResource(RestApiDependencies context, AsyncRestResponder support) {
        this.context = context;
        this.support = support;
    }

    void create(RestExchange exchange) {
        CreateOperatorRequest body = exchange.parseBody(CreateOperatorRequest.class);
        Operator operator = validated(body::operator);
        Duration ttl = body.ttlSeconds() == null ? null : Duration.ofSeconds(body.ttlSeconds());
        support.respondToCommand(
                exchange,
                new CreateOperator(operator, body.owner(), ttl, body.description()),
                201,
                view -> createdResponse(operator, view));
    }

    void list(RestExchange exchange) {
        support.respondToRead(exchange, read -> {
            Stream<Operator> operators = read.view().operators().stream();
            return exchange.page(
                    read, operators, operator -> operator.id().text(), operator -> row(operator, read.view()));
        });
    }

    private OperatorInfo row(Operator operator, FabricStateView view) {
        String owner = Optional.ofNullable(operator.owner())
                .flatMap(view::user)
                .map(User::name)
                .orElse(null);
        return new OperatorInfo(
                operator.id(),
                operator.name(),
                operator.role().text(),
                operator.tags(),
                owner,
                operator.expires(),
                context.credentialUses().provenanceOf(operator),
                view.credentialProblem(operator).map(Message::toString).orElse(null));
    }

    void listCreated(RestExchange exchange) {
        String idOrName = exchange.pathParam("operator");
        support.respondToRead(exchange, read -> {
            String id = OperatorId.isValid(idOrName)
                    ? idOrName
                    : findByName(read.view(), idOrName).text();
            return new UserMessages.AccessItemList(DefaultUserDirectory.inventoryOf(
                    read.view(), id, false, context.fabric().time()));
        });
    }

    void revoke(RestExchange exchange) {
        RequestId requestId = exchange.requestId();
        CompletionStage<CommandOutcome> outcome = resolveId(exchange.pathParam("operator"))
                .thenCompose(id -> context.fabric().submit(exchange.actor(), requestId, new RevokeOperator(id)));
        support.respondNoContent(exchange, outcome.thenApply(CommandOutcome::orThrow));
    }

    /** Resolves an operator ID or name. An ID is not checked, so that a retried command gets the original response. */
    private CompletionStage<OperatorId> resolveId(String idOrName) {
        return OperatorId.isValid(idOrName)
                ? CompletableFuture.completedFuture(new OperatorId(idOrName))
                : support.readLatest().thenApply(read -> findByName(read.view(), idOrName));
    }

    private static OperatorId findByName(FabricStateView view, String name) {
        return view.operators().stream()
                .filter(operator -> operator.name().equals(name))
                .map(Operator::id)
                .findFirst()
                .orElseThrow(() -> new CommandRejectedException(new CommandRejection(
                        Reason.OPERATOR_UNKNOWN, "operator not found; see 'fabric operator list'")));
    }

    private CreateOperatorResponse createdResponse(Operator operator, FabricStateView view) {
        ClusterKeyring keyring = context.keyring();
        return new CreateOperatorResponse(
                operator.id(),
                operator.name(),
                operator.role().text(),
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
