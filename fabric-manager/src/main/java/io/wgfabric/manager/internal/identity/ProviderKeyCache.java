package io.wgfabric.manager.internal.identity;

import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.manager.internal.oidc.IdTokenVerifier;
import io.wgfabric.manager.internal.oidc.OpenIdClient;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Caches an identity provider's endpoints and signing keys. Thread-safe. */
final class ProviderKeyCache {
    record Entry(OpenIdClient client, IdTokenVerifier verifier) {}

    private final RefreshingCache<Entry> cache;

    ProviderKeyCache(IdentityProvider provider, Supplier<Optional<String>> clientSecret, InstantSource clock) {
        cache = new RefreshingCache<>(
                () -> {
                    OpenIdClient client = OpenIdClient.discover(provider, clientSecret);
                    return new Entry(client, client.fetchKeys());
                },
                clock);
    }

    /** Returns the provider's client, or fails with an {@link IOException}. */
    CompletableFuture<OpenIdClient> client() {
        return cache.get(entry -> true).thenApply(Entry::client);
    }

    /** Returns a verifier whose keys are recent enough for the token, or fails with an {@link IOException}. */
    CompletableFuture<IdTokenVerifier> verifierFor(String idToken) {
        return cache.get(entry -> !entry.verifier().lacksKeyFor(idToken)).thenApply(Entry::verifier);
    }
}
