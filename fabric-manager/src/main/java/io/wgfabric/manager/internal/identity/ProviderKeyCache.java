package io.wgfabric.manager.internal.identity;

import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.manager.internal.oidc.IdTokenVerifier;
import io.wgfabric.manager.internal.oidc.OpenIdClient;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;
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

    /** Returns the provider's client. */
    OpenIdClient client() throws IOException {
        return cache.get(_ -> true).client();
    }

    /** Returns a verifier whose keys are recent enough for the token. */
    IdTokenVerifier verifierFor(String idToken) throws IOException {
        return cache.get(entry -> !entry.verifier().lacksKeyFor(idToken)).verifier();
    }
}
