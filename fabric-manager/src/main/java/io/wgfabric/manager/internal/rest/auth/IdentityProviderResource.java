package io.wgfabric.manager.internal.rest.auth;

import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.validated;

import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.manager.internal.oidc.ProviderTrustManager;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.IdentityProviderSettings;
import io.wgfabric.manager.internal.rest.messages.ApiResponses.IdentityProviderResponse;
import io.wgfabric.manager.internal.rest.messages.SignInMessages.UserTokenRequest;
import io.wgfabric.manager.internal.rest.messages.SignInMessages.UserTokenResponse;
import io.wgfabric.manager.internal.rest.routing.ApiCallerIdentity;
import io.wgfabric.manager.internal.rest.routing.AsyncRestResponder;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import java.net.URI;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** REST endpoints for the identity provider's settings, and for signing in through it from the CLI. */
public final class IdentityProviderResource {
    private final AsyncRestResponder support;
    private final AuthFilter auth;
    private final OidcAuthenticator oidc;
    private final Supplier<URI> webUi;

    public IdentityProviderResource(
            AsyncRestResponder support, AuthFilter auth, OidcAuthenticator oidc, Supplier<URI> webUi) {
        this.support = support;
        this.auth = auth;
        this.oidc = oidc;
        this.webUi = webUi;
    }

    public void show(RestExchange exchange) {
        support.respondToRead(
                exchange,
                read -> toResponse(read.view().cluster().map(Cluster::provider).orElse(null), null));
    }

    public void set(RestExchange exchange) {
        IdentityProviderSettings settings = exchange.parseBody(IdentityProviderSettings.class);
        IdentityProvider provider = validated(settings::provider);
        if (provider.ca() != null) {
            validated(() -> ProviderTrustManager.context(provider.ca()));
        }
        String secret = settings.clientSecret();
        if (exchange.booleanParam("dry-run")) {
            support.respondToRead(
                    exchange, read -> toResponse(provider, !oidc.store().matches(provider, secret)));
        } else {
            CompletionStage<Void> stored = oidc.store().set(exchange.actor(), exchange.requestId(), provider, secret);
            support.respondAsync(exchange, stored, 200, done -> toResponse(provider, null));
        }
    }

    public void remove(RestExchange exchange) {
        support.respondToCommand(exchange, new Command.SetIdentityProvider(null), 200, view -> toResponse(null, null));
    }

    private static IdentityProviderResponse toResponse(@Nullable IdentityProvider provider, @Nullable Boolean changed) {
        return new IdentityProviderResponse(provider == null ? null : IdentityProviderSettings.of(provider), changed);
    }

    public void check(RestExchange exchange) {
        String caller = exchange.actor().id();
        support.respondAsync(exchange, support.readLatest().thenCompose(read -> oidc.check(webUi.get(), caller)));
    }

    public void startDeviceSignIn(RestExchange exchange) {
        support.respondInline(
                exchange.noStore(), oidc.startDeviceSignIn(exchange.caller().remoteAddress()), 200, body -> body);
    }

    public void issueToken(RestExchange exchange) {
        ApiCallerIdentity caller = exchange.caller();
        CompletableFuture<UserTokenResponse> response = CompletableFuture.completedFuture(
                        exchange.parseBody(UserTokenRequest.class))
                .thenCompose(request -> oidc.pollDeviceSignIn(request.grant(), caller.remoteAddress()))
                .whenComplete((issued, failure) -> {
                    if (failure != null) {
                        auth.recordRejection(caller, "POST /v1/sign-in/token");
                    }
                });
        support.respondInline(exchange.noStore(), response, 200, body -> body);
    }
}
