package io.wgfabric.client.internal.identity;

import io.wgfabric.api.identity.IdentityProviderSettings;
import io.wgfabric.api.identity.JoinRule;
import io.wgfabric.api.identity.SignInApi;
import io.wgfabric.api.identity.SignInApi.IdentityProviderHealth;
import io.wgfabric.api.identity.SignInApi.IdentityProviderStatus;
import io.wgfabric.api.identity.SignInApi.JoinRules;
import io.wgfabric.client.internal.identity.IdentityMessages.SetJoinRulesRequest;
import io.wgfabric.client.internal.rest.RestClient;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Implements {@link SignInApi} with REST requests. */
public record RestSignInApi(RestClient client) implements SignInApi {
    @Override
    public IdentityProviderStatus provider() {
        return client.get("/v1/identity-provider", IdentityProviderStatus.class);
    }

    @Override
    public IdentityProviderStatus setProvider(IdentityProviderSettings settings) {
        return client.call(
                "PUT", "/v1/identity-provider", Objects.requireNonNull(settings), IdentityProviderStatus.class);
    }

    @Override
    public boolean differsFromProvider(IdentityProviderSettings settings) {
        var status = client.call(
                "PUT",
                "/v1/identity-provider?dry-run=true",
                Objects.requireNonNull(settings),
                IdentityProviderStatus.class);
        return !Boolean.FALSE.equals(status.changed());
    }

    @Override
    public IdentityProviderStatus removeProvider() {
        return client.call("DELETE", "/v1/identity-provider", null, IdentityProviderStatus.class);
    }

    @Override
    public IdentityProviderHealth checkProvider() {
        return client.get("/v1/identity-provider/health", IdentityProviderHealth.class);
    }

    @Override
    public Optional<SessionInfo> session() {
        return client.call("GET", "/v1/sign-in", null)
                .optional("session")
                .map(json -> client.decode(json, SessionInfo.class));
    }

    @Override
    public JoinRules joinRules() {
        return client.get("/v1/join-rules", JoinRules.class);
    }

    @Override
    public JoinRules setJoinRules(List<JoinRule> rules) {
        return client.call("PUT", "/v1/join-rules", new SetJoinRulesRequest(List.copyOf(rules)), JoinRules.class);
    }
}
