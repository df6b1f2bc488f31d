package io.wgfabric.manager.rest;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.Command.CreateOperator;
import io.wgfabric.api.Command.RevokeOperator;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.IdentityProvider;
import io.wgfabric.api.ManagerServices;
import io.wgfabric.api.Node;
import io.wgfabric.api.Operator;
import io.wgfabric.api.OperatorId;
import io.wgfabric.api.RejectedException;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.RequestId;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.manager.ClusterKeyring;
import io.wgfabric.core.wire.ApiRequests.CreateOperatorRequest;
import io.wgfabric.core.wire.ApiRequests.IdentityProviderSettings;
import io.wgfabric.core.wire.ApiResponses.IdentityProviderResponse;
import io.wgfabric.core.wire.CreateOperatorResponse;
import io.wgfabric.core.wire.OperatorInfo;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The routes for operators, and for the identity provider of people. */
final class OperatorRoutes {

    private final Core core;
    private final Answers answers;

    OperatorRoutes(Core core, Answers answers) {
        this.core = core;
        this.answers = answers;
    }

    void create(Exchange exchange) {
        Operator operator = operator(Answers.body(exchange, CreateOperatorRequest.class));
        answers.later(
                exchange,
                core.fabric()
                        .submit(exchange.caller().actor(), Answers.requestId(exchange), new CreateOperator(operator)),
                201,
                outcome -> {
                    outcome.orThrow();
                    return created(operator, core.fabric().view(), core.keyring());
                });
    }

    void list(Exchange exchange) {
        answers.laterRead(
                exchange,
                answers.newest(),
                read -> Answers.page(
                        exchange,
                        read,
                        read.view().operators().stream(),
                        operator -> operator.id().text(),
                        OperatorInfo::of));
    }

    void revoke(Exchange exchange) {
        Caller caller = exchange.caller();
        RequestId request = Answers.requestId(exchange);
        answers.laterEmpty(
                exchange,
                lookUp(exchange.pathParam("operator"))
                        .thenCompose(
                                operator -> core.fabric().submit(caller.actor(), request, new RevokeOperator(operator)))
                        .thenApply(outcome -> outcome.orThrow()));
    }

    void showProvider(Exchange exchange) {
        answers.laterRead(
                exchange,
                answers.newest(),
                read -> answer(read.view().cluster().map(Cluster::provider).orElse(null)));
    }

    void setProvider(Exchange exchange) {
        IdentityProvider provider;
        try {
            provider = Answers.body(exchange, IdentityProviderSettings.class).provider();
        } catch (IllegalArgumentException e) {
            throw Answers.invalid(String.valueOf(e.getMessage()));
        }
        submit(exchange, provider);
    }

    void removeProvider(Exchange exchange) {
        submit(exchange, null);
    }

    private void submit(Exchange exchange, @Nullable IdentityProvider provider) {
        Command command = new Command.SetIdentityProvider(provider);
        answers.later(
                exchange,
                core.fabric().submit(exchange.caller().actor(), Answers.requestId(exchange), command),
                200,
                outcome -> {
                    outcome.orThrow();
                    return answer(provider);
                });
    }

    private static IdentityProviderResponse answer(@Nullable IdentityProvider provider) {
        return new IdentityProviderResponse(provider == null ? null : IdentityProviderSettings.of(provider));
    }

    /**
     * Returns the id of the named operator. An id is returned unchecked, so that a repeat gets the first answer from
     * the command; a name is looked up here.
     */
    private CompletionStage<OperatorId> lookUp(String named) {
        return OperatorId.isValid(named)
                ? CompletableFuture.completedFuture(new OperatorId(named))
                : answers.newest().thenApply(read -> byName(read.view(), named));
    }

    private static OperatorId byName(FabricView view, String name) {
        return view.operators().stream()
                .filter(operator -> operator.name().equals(name))
                .map(Operator::id)
                .findFirst()
                .orElseThrow(() -> new RejectedException(new Rejection(
                        Reason.OPERATOR_UNKNOWN, "no operator has this id or name; see 'fabric operator list'")));
    }

    private static Operator operator(CreateOperatorRequest body) {
        try {
            return body.operator();
        } catch (IllegalArgumentException e) {
            throw Answers.invalid(String.valueOf(e.getMessage()));
        }
    }

    private static CreateOperatorResponse created(Operator operator, FabricView view, ClusterKeyring keyring) {
        return new CreateOperatorResponse(
                operator.id(),
                operator.name(),
                operator.access().text(),
                keyring.cluster(),
                view.managers().stream()
                        .filter(Node::isActive)
                        .map(Node::services)
                        .filter(Objects::nonNull)
                        .map(ManagerServices::api)
                        .toList(),
                Certificates.encode(keyring.ca().certificate()));
    }
}
