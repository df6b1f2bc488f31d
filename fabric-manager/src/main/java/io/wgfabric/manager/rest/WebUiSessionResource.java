package io.wgfabric.manager.rest;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.security.IdentityProvider;
import io.wgfabric.core.wire.ApiRequests.SignInRequest;
import io.wgfabric.core.wire.ApiResponses.IdentityProviderInfo;
import io.wgfabric.core.wire.ApiResponses.SessionInfo;
import io.wgfabric.core.wire.ApiResponses.SignInLink;
import io.wgfabric.core.wire.ApiResponses.SignInOptions;
import io.wgfabric.core.wire.ProblemType;
import io.wgfabric.manager.oidc.OpenIdClient.SignInAttempt;
import io.wgfabric.manager.rest.auth.AuthFilter;
import io.wgfabric.manager.rest.auth.CsrfGuard;
import io.wgfabric.manager.rest.auth.OidcAuthenticator;
import io.wgfabric.manager.rest.auth.WebUiSessionStore;
import io.wgfabric.manager.rest.routing.ApiCaller;
import io.wgfabric.manager.rest.routing.ProblemDetailsException;
import io.wgfabric.manager.rest.routing.RestEndpointHelper;
import io.wgfabric.manager.rest.routing.RestExchange;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** REST endpoints for signing in to and out of the web UI, using a credential, a link or the identity provider. */
final class WebUiSessionResource {
    private static final String COOKIE_ATTRIBUTES = "; Path=/; Secure; HttpOnly; SameSite=Strict";

    /** Cookie that binds an identity provider sign-in to the browser that started it. */
    private static final String ATTEMPT_COOKIE = WebUiSessionStore.COOKIE + "-attempt";

    private static final long ATTEMPT_SECONDS = 900;

    private final RestApiContext context;
    private final RestEndpointHelper support;
    private final AuthFilter auth;
    private final WebUiSessionStore sessions;
    private final OidcAuthenticator oidc;

    /** The owner of a session opened with an operator credential. */
    private record OperatorSessionOwner(Fabric fabric, OperatorId operator) implements WebUiSessionStore.SessionOwner {
        @Override
        public String id() {
            return operator.text();
        }

        @Override
        public ApiCaller toCaller(String remoteAddress) {
            return fabric.view()
                    .operator(operator)
                    .<ApiCaller>map(current -> new ApiCaller.OperatorUser(current, remoteAddress))
                    .orElse(new ApiCaller.Anonymous(remoteAddress, "this operator was revoked"));
        }
    }

    WebUiSessionResource(
            RestApiContext context,
            RestEndpointHelper support,
            AuthFilter auth,
            WebUiSessionStore sessions,
            OidcAuthenticator oidc) {
        this.context = context;
        this.support = support;
        this.auth = auth;
        this.sessions = sessions;
        this.oidc = oidc;
    }

    void open(RestExchange exchange) {
        RestEndpointHelper.sendJson(exchange, 201, startSession(exchange, credentialOwner(exchange)));
    }

    private SessionInfo startSession(RestExchange exchange, WebUiSessionStore.SessionOwner owner) {
        if (!(owner.toCaller(exchange.caller().remoteAddress()) instanceof ApiCaller.ApiUser user)) {
            throw unauthenticated("this operator no longer has access");
        }
        String secret = sessions.open(owner);
        exchange.header("Set-Cookie", WebUiSessionStore.COOKIE + "=" + secret + COOKIE_ATTRIBUTES)
                .header("Cache-Control", "no-store");
        return session(user, secret);
    }

    /**
     * Returns the authenticated caller as the owner of a new web UI session. A credential is required; otherwise a
     * session could renew itself forever.
     */
    private WebUiSessionStore.SessionOwner credentialOwner(RestExchange exchange) {
        if (exchange.header("Authorization") != null
                && exchange.caller() instanceof ApiCaller.OperatorUser operatorUser) {
            return new OperatorSessionOwner(
                    context.fabric(), operatorUser.operator().id());
        }
        throw new ProblemDetailsException(
                403, Reason.NOT_ALLOWED, "this request requires an operator credential, not a session or an ID token");
    }

    void show(RestExchange exchange) {
        RestEndpointHelper.sendJson(
                exchange.header("Cache-Control", "no-store"), 200, Objects.requireNonNull(currentSession(exchange)));
    }

    private @Nullable SessionInfo currentSession(RestExchange exchange) {
        String secret = exchange.header("Authorization") == null ? exchange.cookie(WebUiSessionStore.COOKIE) : null;
        return exchange.caller() instanceof ApiCaller.ApiUser user ? session(user, secret) : null;
    }

    private SessionInfo session(ApiCaller.ApiUser user, @Nullable String secret) {
        return new SessionInfo(
                user instanceof ApiCaller.OperatorUser operatorUser
                        ? operatorUser.operator().id()
                        : null,
                user.name(),
                user.access().text(),
                secret == null ? null : sessions.expiresAt(secret).orElse(null));
    }

    void close(RestExchange exchange) {
        String secret = exchange.cookie(WebUiSessionStore.COOKIE);
        if (secret != null) {
            sessions.close(secret);
        }
        exchange.header("Set-Cookie", WebUiSessionStore.COOKIE + "=; Max-Age=0" + COOKIE_ATTRIBUTES)
                .status(204);
    }

    /**
     * Responds with the sign-in methods that the web UI can offer. Open to anyone, so that loading the web UI adds no
     * rejection to the audit log.
     */
    void signInOptions(RestExchange exchange) {
        exchange.header("Cache-Control", "no-store");
        IdentityProviderInfo provider = oidc.provider().map(this::signInOptions).orElse(null);
        if (provider == null || !"browser".equals(exchange.queryParam("begin"))) {
            RestEndpointHelper.sendJson(exchange, 200, new SignInOptions(currentSession(exchange), provider, null));
            return;
        }
        SignInAttempt attempt = attempt(exchange, WebUiSessionStore.newSecret());
        exchange.header(
                "Set-Cookie",
                ATTEMPT_COOKIE + "=" + attempt.secret() + "; Max-Age=" + ATTEMPT_SECONDS + COOKIE_ATTRIBUTES);
        support.respondAsync(
                exchange,
                CompletableFuture.supplyAsync(() -> oidc.authorizationUri(attempt), oidc.executor()),
                200,
                uri -> new SignInOptions(null, provider, uri.toString()));
    }

    private IdentityProviderInfo signInOptions(IdentityProvider provider) {
        return new IdentityProviderInfo(
                provider.issuer(),
                provider.client(),
                provider.scopes(),
                provider.recheck().toSeconds(),
                "fabric operator login --manager " + context.apiAddress() + " --pin "
                        + context.keyring().cluster() + "."
                        + context.keyring().pin().hex());
    }

    private static SignInAttempt attempt(RestExchange exchange, String secret) {
        try {
            return new SignInAttempt(secret, new URI(CsrfGuard.origin(exchange) + WebUiAssets.PATH));
        } catch (URISyntaxException e) {
            throw RestEndpointHelper.invalid("invalid Host header");
        }
    }

    void createLink(RestExchange exchange) {
        String link = "https://" + context.apiAddress() + WebUiAssets.PATH + "#code="
                + sessions.createLink(credentialOwner(exchange));
        Instant expires =
                context.clock().instant().plus(WebUiSessionStore.LINK_LIFETIME).truncatedTo(ChronoUnit.SECONDS);
        RestEndpointHelper.sendJson(exchange.header("Cache-Control", "no-store"), 201, new SignInLink(link, expires));
    }

    void redeem(RestExchange exchange) {
        SignInRequest body = RestEndpointHelper.parseBody(exchange, SignInRequest.class);
        CompletableFuture<SessionInfo> opened = CompletableFuture.supplyAsync(
                () -> startSession(
                        exchange, body.state() == null ? redeemLink(body) : redeemAuthorizationCode(exchange, body)),
                body.state() == null ? Runnable::run : oidc.executor());
        support.respondAsync(
                exchange,
                opened.whenComplete((session, failure) -> {
                    if (failure != null) {
                        auth.recordRejection(exchange.caller(), "POST /v1/sign-in");
                    }
                }),
                201,
                session -> session);
    }

    private WebUiSessionStore.SessionOwner redeemLink(SignInRequest body) {
        return sessions.redeem(body.code())
                .orElseThrow(() -> unauthenticated(
                        "sign-in link has expired or was already used; run 'fabric operator login' to create another"));
    }

    private WebUiSessionStore.SessionOwner redeemAuthorizationCode(RestExchange exchange, SignInRequest body) {
        String secret = exchange.cookie(ATTEMPT_COOKIE);
        SignInAttempt attempt = secret == null ? null : attempt(exchange, secret);
        if (attempt == null
                || !attempt.state().equals(body.state())
                || body.code().isBlank()) {
            throw unauthenticated("sign-in has expired or was not started in this browser; sign in again");
        }
        return oidc.redeem(attempt, body.code());
    }

    private static ProblemDetailsException unauthenticated(String detail) {
        return new ProblemDetailsException(401, ProblemType.UNAUTHENTICATED, detail);
    }
}
