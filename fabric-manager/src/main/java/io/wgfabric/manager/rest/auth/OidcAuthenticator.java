package io.wgfabric.manager.rest.auth;

import static io.wgfabric.manager.rest.routing.ProblemDetailsException.overloaded;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.security.IdentityProvider;
import io.wgfabric.api.security.Operator;
import io.wgfabric.core.wire.ApiProblemType;
import io.wgfabric.manager.oidc.OpenIdClient;
import io.wgfabric.manager.oidc.SignInRejectedException;
import io.wgfabric.manager.rest.routing.ApiCallerIdentity;
import io.wgfabric.manager.rest.routing.ProblemDetailsException;
import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates users with the cluster's OpenID Connect provider. An ID token is trusted for at most
 * {@link IdentityProvider#recheck}, and groups are mapped to roles on every request. Calls that may block on the
 * provider run on {@link #executor}, so a hung provider delays neither nodes nor operators. Thread-safe.
 */
public final class OidcAuthenticator implements AutoCloseable {
    private static final int THREADS = 4;
    private static final int QUEUE_CAPACITY = 256;

    private final Fabric fabric;
    private final InstantSource clock;
    private final ThreadPoolExecutor executor;
    private volatile @Nullable CachedClient cachedClient;

    private record CachedClient(IdentityProvider provider, OpenIdClient client) {}

    public OidcAuthenticator(Fabric fabric, InstantSource clock) {
        this.fabric = fabric;
        this.clock = clock;
        ThreadFactory threads = task -> {
            Thread thread = new Thread(task, "fabric-sign-in");
            thread.setDaemon(true);
            return thread;
        };
        executor = new ThreadPoolExecutor(
                THREADS,
                THREADS,
                1,
                TimeUnit.MINUTES,
                new ArrayBlockingQueue<>(QUEUE_CAPACITY),
                threads,
                (task, pool) -> {
                    throw overloaded("too many requests are waiting for the identity provider; retry later");
                });
        executor.allowCoreThreadTimeOut(true);
    }

    public Executor executor() {
        return executor;
    }

    public Optional<IdentityProvider> provider() {
        return fabric.view().cluster().map(Cluster::provider);
    }

    private IdentityProvider requireProvider() throws SignInRejectedException {
        return provider()
                .orElseThrow(() -> new SignInRejectedException("no identity provider is configured for this cluster"));
    }

    private OpenIdClient client(IdentityProvider provider) throws IOException {
        CachedClient cached = cachedClient;
        if (cached == null || !cached.provider().equals(provider)) {
            cached = new CachedClient(provider, OpenIdClient.discover(provider.issuer(), provider.client()));
            cachedClient = cached;
        }
        return cached.client();
    }

    /** Authenticates a caller that presents an ID token as its credential. */
    ApiCallerIdentity authenticate(String idToken, String remoteAddress) {
        try {
            IdentityProvider provider = requireProvider();
            return toCaller(provider, client(provider).verify(idToken, null, provider.groupsClaim()), remoteAddress);
        } catch (SignInRejectedException e) {
            return new ApiCallerIdentity.Anonymous(remoteAddress, e.getMessage());
        } catch (IOException e) {
            throw toProblem(e);
        }
    }

    private ApiCallerIdentity.OidcUser toCaller(
            IdentityProvider provider, OpenIdClient.Claims claims, String remoteAddress)
            throws SignInRejectedException {
        if (isExpired(provider, claims)) {
            throw new SignInRejectedException("ID token of " + claims.name() + " has expired");
        }
        Operator.AccessLevel access = provider.accessLevelFor(claims.groups())
                .orElseThrow(() ->
                        new SignInRejectedException(claims.name() + " is in no group that has a role in this cluster;"
                                + " contact the identity provider's administrator"));
        return new ApiCallerIdentity.OidcUser(claims.subject(), claims.name(), access, remoteAddress);
    }

    private boolean isExpired(IdentityProvider provider, OpenIdClient.Claims claims) {
        Instant now = clock.instant();
        return !now.isBefore(claims.expiresAt())
                || !now.isBefore(claims.issuedAt().plus(provider.recheck()));
    }

    public URI authorizationUri(OpenIdClient.SignInAttempt attempt) {
        try {
            IdentityProvider provider = requireProvider();
            return client(provider).authorizationUri(attempt, provider.scopes());
        } catch (IOException e) {
            throw toProblem(e);
        }
    }

    /** Completes a browser sign-in by exchanging its authorization code. Fails if the user has no role. */
    public WebUiSessionStore.SessionOwner redeem(OpenIdClient.SignInAttempt attempt, String code) {
        try {
            IdentityProvider provider = requireProvider();
            OpenIdClient client = client(provider);
            OpenIdClient.Tokens tokens = client.redeem(attempt, code);
            OpenIdClient.Claims claims = client.verify(tokens.idToken(), attempt.nonce(), provider.groupsClaim());
            return new OidcSessionOwner(toCaller(provider, claims, "").id(), provider, claims, tokens.refreshToken());
        } catch (IOException e) {
            throw toProblem(e);
        }
    }

    private static ProblemDetailsException toProblem(IOException e) {
        return e instanceof SignInRejectedException
                ? new ProblemDetailsException(401, ApiProblemType.UNAUTHENTICATED, String.valueOf(e.getMessage()))
                : new ProblemDetailsException(
                        424,
                        ApiProblemType.PROVIDER_FAILED,
                        e.getMessage() + "; use an operator credential file instead");
    }

    /** An OIDC user with a web UI session. The refresh token is held only in this manager's memory. */
    private final class OidcSessionOwner implements WebUiSessionStore.SessionOwner {
        private final String id;
        private final IdentityProvider originalProvider;
        private OpenIdClient.Claims claims;
        private @Nullable String refreshToken;

        OidcSessionOwner(
                String id,
                IdentityProvider originalProvider,
                OpenIdClient.Claims claims,
                @Nullable String refreshToken) {
            this.id = id;
            this.originalProvider = originalProvider;
            this.claims = claims;
            this.refreshToken = refreshToken;
        }

        @Override
        public String id() {
            return id;
        }

        @Override
        public boolean mayBlock() {
            return true;
        }

        // Synchronized because the provider may accept each refresh token only once.
        @Override
        public synchronized ApiCallerIdentity toCaller(String remoteAddress) {
            try {
                IdentityProvider provider = requireProvider();
                if (!provider.issuer().equals(originalProvider.issuer())
                        || !provider.client().equals(originalProvider.client())
                        || !provider.groupsClaim().equals(originalProvider.groupsClaim())) {
                    throw new SignInRejectedException("the cluster's identity provider has changed; sign in again");
                }
                String token = refreshToken;
                if (token != null && isExpired(provider, claims)) {
                    OpenIdClient client = client(provider);
                    OpenIdClient.Tokens tokens = client.refresh(token);
                    refreshToken = tokens.refreshToken();
                    claims = client.verify(tokens.idToken(), null, provider.groupsClaim());
                }
                return OidcAuthenticator.this.toCaller(provider, claims, remoteAddress);
            } catch (SignInRejectedException e) {
                return new ApiCallerIdentity.Anonymous(remoteAddress, e.getMessage());
            } catch (IOException e) {
                throw toProblem(e);
            }
        }
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
