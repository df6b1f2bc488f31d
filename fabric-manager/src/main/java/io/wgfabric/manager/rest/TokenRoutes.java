package io.wgfabric.manager.rest;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Command.RevokeToken;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.api.Token;
import io.wgfabric.api.TokenId;
import io.wgfabric.core.TokenIssuer;
import io.wgfabric.core.wire.CreateTokenRequest;
import io.wgfabric.core.wire.TokenInfo;
import io.wgfabric.manager.devices.QrImage;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The routes for join tokens. */
final class TokenRoutes {

    private final Core core;
    private final Answers answers;

    TokenRoutes(Core core, Answers answers) {
        this.core = core;
        this.answers = answers;
    }

    void create(Exchange exchange) {
        Actor actor = exchange.caller().actor();
        RequestId request = Answers.requestId(exchange);
        CreateTokenRequest wish = Answers.body(exchange, CreateTokenRequest.class);
        TokenIssuer issuer = core.tokens();
        exchange.header("Cache-Control", "no-store");
        CompletionStage<?> ready = Role.DEVICE.text().equals(wish.role())
                ? core.devices().ensureGateways(false)
                : CompletableFuture.completedStage(null);
        answers.later(exchange, ready.thenCompose(done -> issuer.issue(actor, request, wish)), 201, this::created);
    }

    /** Returns the answer for a new token. A device runs no command, so its user gets a link to this manager's page. */
    private TokenInfo.CreateTokenResponse created(TokenIssuer.IssuedToken issued) {
        if (issued.token().role() != Role.DEVICE) {
            return TokenInfo.CreateTokenResponse.of(row(issued.token()), issued.text());
        }
        String link = "https://" + core.api() + UiFiles.PATH + "#join=" + issued.text();
        return new TokenInfo.CreateTokenResponse(
                row(issued.token()),
                issued.text(),
                link,
                QrImage.of(link).map(QrImage::svg).orElse(null));
    }

    void list(Exchange exchange) {
        answers.laterRead(
                exchange,
                answers.newest(),
                read -> Answers.page(
                        exchange,
                        read,
                        read.view().tokens().stream(),
                        token -> token.id().text(),
                        this::row));
    }

    void show(Exchange exchange) {
        TokenId id = id(exchange);
        answers.laterRead(
                exchange,
                answers.newest(),
                read -> row(find(read.view(), id)).withJoinedNodes(read.view(), read.staleMark()));
    }

    void revoke(Exchange exchange) {
        TokenId id = id(exchange);
        RevokeToken command = new RevokeToken(id, Answers.flag(exchange, "cascade"));
        answers.later(
                exchange,
                core.fabric().submit(exchange.caller().actor(), Answers.requestId(exchange), command),
                200,
                outcome -> {
                    // An unknown token is a refusal for a node that joins with it, but "not found" for somebody who
                    // asks about it.
                    if (outcome instanceof Outcome.Rejected rejected
                            && rejected.rejection().reason() == Rejection.Reason.TOKEN_UNKNOWN) {
                        throw unknown(id.text());
                    }
                    outcome.orThrow();
                    return row(find(core.fabric().view(), id));
                });
    }

    private TokenInfo row(Token token) {
        return TokenInfo.of(token, core.fabric().time());
    }

    private static Token find(FabricView view, TokenId id) {
        return view.token(id).orElseThrow(() -> unknown(id.text()));
    }

    private static TokenId id(Exchange exchange) {
        String text = exchange.pathParam("id");
        if (!TokenId.isValid(text)) {
            throw Answers.invalid("a token's id looks like t-0123456789abc; see 'fabric token list'");
        }
        return new TokenId(text);
    }

    private static ProblemException unknown(String id) {
        return new ProblemException(
                404, Rejection.Reason.TOKEN_UNKNOWN, "this cluster has no token " + id + "; see 'fabric token list'");
    }
}
