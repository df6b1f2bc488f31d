package io.wgfabric.manager.rest;

import io.wgfabric.api.Command.RevokeToken;
import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.common.Role;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.Token;
import io.wgfabric.core.TokenIssuer;
import io.wgfabric.core.wire.TokenInfo;
import io.wgfabric.manager.devices.QrImage;
import io.wgfabric.manager.rest.routing.ProblemDetailsException;
import io.wgfabric.manager.rest.routing.RestEndpointHelper;
import io.wgfabric.manager.rest.routing.RestExchange;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** REST endpoints for join tokens. */
final class JoinTokenResource {

    private final RestApiContext context;
    private final RestEndpointHelper support;

    JoinTokenResource(RestApiContext context, RestEndpointHelper support) {
        this.context = context;
        this.support = support;
    }

    void create(RestExchange exchange) {
        Actor actor = exchange.caller().actor();
        RequestId requestId = RestEndpointHelper.requestId(exchange);
        CreateTokenRequest body = RestEndpointHelper.parseBody(exchange, CreateTokenRequest.class);
        TokenIssuer issuer = context.tokens();
        exchange.header("Cache-Control", "no-store");
        CompletionStage<?> ready = Role.DEVICE.text().equals(body.role())
                ? context.devices().ensureGateways(false)
                : CompletableFuture.completedStage(null);
        support.respondAsync(
                exchange,
                ready.thenCompose(ignored -> issuer.issue(actor, requestId, body)),
                201,
                this::createdResponse);
    }

    /** Builds the response for a new token. A device cannot run the CLI, so its user gets a link to the web UI. */
    private TokenInfo.CreateTokenResponse createdResponse(TokenIssuer.IssuedToken issued) {
        if (issued.token().role() != Role.DEVICE) {
            return TokenInfo.CreateTokenResponse.of(row(issued.token()), issued.text());
        }
        String link = "https://" + context.apiAddress() + WebUiAssets.PATH + "#join=" + issued.text();
        return new TokenInfo.CreateTokenResponse(
                row(issued.token()),
                issued.text(),
                link,
                QrImage.of(link).map(QrImage::svg).orElse(null));
    }

    void list(RestExchange exchange) {
        support.respondToRead(
                exchange,
                support.readLatest(),
                read -> RestEndpointHelper.page(
                        exchange,
                        read,
                        read.view().tokens().stream(),
                        token -> token.id().text(),
                        this::row));
    }

    void show(RestExchange exchange) {
        TokenId id = parseId(exchange);
        support.respondToRead(
                exchange,
                support.readLatest(),
                read -> row(find(read.view(), id)).withJoinedNodes(read.view(), read.staleFlag()));
    }

    void revoke(RestExchange exchange) {
        TokenId id = parseId(exchange);
        RevokeToken command = new RevokeToken(id, RestEndpointHelper.booleanParam(exchange, "cascade"));
        support.respondAsync(
                exchange,
                context.fabric().submit(exchange.caller().actor(), RestEndpointHelper.requestId(exchange), command),
                200,
                outcome -> {
                    // An unknown token means 403 for a joining node, but 404 here.
                    if (outcome instanceof Outcome.Rejected rejected
                            && rejected.rejection().reason() == Rejection.Reason.TOKEN_UNKNOWN) {
                        throw notFound(id.text());
                    }
                    outcome.orThrow();
                    return row(find(context.fabric().view(), id));
                });
    }

    private TokenInfo row(Token token) {
        return TokenInfo.of(token, context.fabric().time());
    }

    private static Token find(FabricView view, TokenId id) {
        return view.token(id).orElseThrow(() -> notFound(id.text()));
    }

    private static TokenId parseId(RestExchange exchange) {
        String text = exchange.pathParam("id");
        if (!TokenId.isValid(text)) {
            throw RestEndpointHelper.invalid(
                    "invalid token ID: expected a value such as t-0123456789abc; see 'fabric token list'");
        }
        return new TokenId(text);
    }

    private static ProblemDetailsException notFound(String id) {
        return new ProblemDetailsException(
                404, Rejection.Reason.TOKEN_UNKNOWN, "token " + id + " not found; see 'fabric token list'");
    }
}
