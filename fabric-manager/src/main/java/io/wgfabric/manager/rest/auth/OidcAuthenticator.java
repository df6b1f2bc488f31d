package io.wgfabric.manager.rest.auth;

import static io.wgfabric.manager.rest.routing.ProblemDetailsException.rateLimited;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.IdentityProvider;
import io.wgfabric.api.security.Operator;
import io.wgfabric.core.ratelimit.PerIpQuota;
import io.wgfabric.core.wire.ApiProblemType;
import io.wgfabric.manager.oidc.IdTokenVerifier;
import io.wgfabric.manager.oidc.IdTokenVerifier.Claims;
import io.wgfabric.manager.oidc.OpenIdClient;
import io.wgfabric.manager.oidc.SignInRejectedException;
import io.wgfabric.manager.rest.auth.WebUiSessionStore.SessionOwner;
import io.wgfabric.manager.rest.routing.ApiCallerIdentity;
import io.wgfabric.manager.rest.routing.ProblemDetails;
import io.wgfabric.manager.rest.routing.ProblemDetailsException;
import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates users with the cluster's OpenID Connect provider. An ID token is trusted for at most
 * {@link IdentityProvider#recheck}, and groups are mapped to roles on every request.
 *
 * <p>No method blocks. Valid tokens and sessions are checked on the calling thread. Sign-in attempts, which anyone can
 * make, and session refreshes wait for the provider on separate threads. Thread-safe.
 */
public final class OidcAuthenticator implements AutoCloseable {
    private static final int REFRESH_THREADS = 4;
    private static final int MAX_SIGN_INS = 64;
    private static final int MAX_SIGN_INS_PER_SOURCE = 4;

    private static final ThreadFactory THREADS = task -> {
        Thread thread = new Thread(task, "fabric-sign-in");
        thread.setDaemon(true);
        return thread;
    };

    private final Fabric fabric;
    private final InstantSource clock;
    private final AtomicReference<@Nullable ProviderKeyCache> cache = new AtomicReference<>();
    private final PerIpQuota signInQuota = new PerIpQuota(MAX_SIGN_INS, MAX_SIGN_INS_PER_SOURCE);

    /** Bounded by {@link #signInQuota}. */
    private final ExecutorService signInExecutor = Executors.newCachedThreadPool(THREADS);

    /** Queues at most one task per session. */
    private final ExecutorService refreshExecutor = Executors.newFixedThreadPool(REFRESH_THREADS, THREADS);

    public OidcAuthenticator(Fabric fabric, InstantSource clock) {
        this.fabric = fabric;
        this.clock = clock;
    }

    public Optional<IdentityProvider> provider() {
        return fabric.view().cluster().map(Cluster::provider);
    }

    private <T> CompletableFuture<T> withProvider(Step<ProviderKeyCache, CompletableFuture<T>> action) {
        IdentityProvider provider = provider().orElse(null);
        if (provider == null) {
            return CompletableFuture.failedFuture(
                    new SignInRejectedException("no identity provider is configured for this cluster"));
        }
        ProviderKeyCache keys = cache.updateAndGet(old ->
                old != null && old.provider().equals(provider) ? old : new ProviderKeyCache(provider, clock, THREADS));
        return CompletableFuture.completedFuture(Objects.requireNonNull(keys)).thenCompose(unchecked(action));
    }

    /**
     * Authenticates a caller that presents an ID token as its credential.
     *
     * @param rateLimit runs, and may throw, before a token that no known key has signed waits for new keys
     */
    CompletableFuture<ApiCallerIdentity> authenticate(String idToken, String remoteAddress, Runnable rateLimit) {
        return orAnonymous(remoteAddress, keys -> {
            CompletableFuture<IdTokenVerifier> verifier = keys.verifierFor(idToken);
            if (!verifier.isDone() && !isKnown(keys, idToken)) {
                rateLimit.run();
            }
            IdentityProvider provider = keys.provider();
            return verifier.thenApply(
                    unchecked(current -> toUser(provider, current.verify(idToken, null, provider.groupsClaim()))));
        });
    }

    private boolean isKnown(ProviderKeyCache keys, String idToken) {
        ProviderKeyCache.Entry entry = keys.latest().orElse(null);
        try {
            return entry != null
                    && !isExpired(
                            keys.provider(),
                            entry.verifier()
                                    .verify(idToken, null, keys.provider().groupsClaim()));
        } catch (SignInRejectedException e) {
            return false;
        }
    }

    private static CompletableFuture<Claims> verify(ProviderKeyCache keys, String idToken, @Nullable String nonce) {
        return keys.verifierFor(idToken)
                .thenApply(unchecked(verifier ->
                        verifier.verify(idToken, nonce, keys.provider().groupsClaim())));
    }

    private Actor.User toUser(IdentityProvider provider, Claims claims) throws SignInRejectedException {
        if (isExpired(provider, claims)) {
            throw new SignInRejectedException("ID token of " + claims.name() + " has expired");
        }
        Operator.AccessLevel access = provider.accessLevelFor(claims.groups())
                .orElseThrow(() ->
                        new SignInRejectedException(claims.name() + " is in no group that has a role in this cluster;"
                                + " contact the identity provider's administrator"));
        return new Actor.User(provider.issuer(), claims.subject(), claims.name(), access);
    }

    private boolean isExpired(IdentityProvider provider, Claims claims) {
        Instant now = clock.instant();
        return !now.isBefore(claims.expiresAt())
                || !now.isBefore(claims.issuedAt().plus(provider.recheck()));
    }

    public CompletableFuture<URI> authorizationUri(OpenIdClient.SignInAttempt attempt) {
        return orProblem(keys -> keys.client()
                .thenApply(unchecked(client ->
                        client.authorizationUri(attempt, keys.provider().scopes()))));
    }

    /** Completes a browser sign-in by exchanging its authorization code. Fails if the user has no role. */
    public CompletableFuture<SessionOwner> redeem(
            OpenIdClient.SignInAttempt attempt, String code, String remoteAddress) {
        if (!signInQuota.tryAcquire(remoteAddress, 1)) {
            throw rateLimited("too many sign-in attempts are in progress; retry later");
        }
        CompletableFuture<SessionOwner> owner = orProblem(keys -> keys.client()
                .thenApplyAsync(unchecked(client -> client.redeem(attempt, code)), signInExecutor)
                .thenCompose(tokens -> verify(keys, tokens.idToken(), attempt.nonce())
                        .thenApply(unchecked(
                                claims -> new OidcSessionOwner(keys.provider(), claims, tokens.refreshToken())))));
        return owner.whenComplete((ignored, failure) -> signInQuota.release(remoteAddress, 1));
    }

    private CompletableFuture<ApiCallerIdentity> orAnonymous(
            String remoteAddress, Step<ProviderKeyCache, CompletableFuture<Actor.User>> action) {
        return withProvider(action).handle((user, failure) -> {
            if (failure == null) {
                return new ApiCallerIdentity.OidcUser(user, remoteAddress);
            }
            if (ProblemDetails.unwrap(failure) instanceof SignInRejectedException rejection) {
                return new ApiCallerIdentity.Anonymous(remoteAddress, rejection.getMessage());
            }
            throw toProblem(failure);
        });
    }

    private <T> CompletableFuture<T> orProblem(Step<ProviderKeyCache, CompletableFuture<T>> action) {
        return withProvider(action).exceptionally(failure -> {
            throw toProblem(failure);
        });
    }

    private static RuntimeException toProblem(Throwable failure) {
        Throwable cause = ProblemDetails.unwrap(failure);
        if (cause instanceof SignInRejectedException) {
            return new ProblemDetailsException(401, ApiProblemType.UNAUTHENTICATED, String.valueOf(cause.getMessage()));
        }
        return cause instanceof IOException
                ? new ProblemDetailsException(
                        424,
                        ApiProblemType.PROVIDER_FAILED,
                        cause.getMessage() + "; use an operator credential file instead")
                : new CompletionException(cause);
    }

    private interface Step<T, R> {
        R apply(T input) throws IOException;
    }

    private static <T, R> Function<T, R> unchecked(Step<T, R> step) {
        return input -> {
            try {
                return step.apply(input);
            } catch (IOException e) {
                throw new CompletionException(e);
            }
        };
    }

    /** An OIDC user with a web UI session. The refresh token is held only in this manager's memory. */
    private final class OidcSessionOwner implements SessionOwner {
        private final String id;
        private final IdentityProvider originalProvider;
        private volatile @Nullable String refreshToken;

        /** The latest claims, or the refresh that is in progress. Guarded by {@code this}. */
        private CompletableFuture<Claims> claims;

        OidcSessionOwner(IdentityProvider provider, Claims claims, @Nullable String refreshToken)
                throws SignInRejectedException {
            id = toUser(provider, claims).id();
            originalProvider = provider;
            this.claims = CompletableFuture.completedFuture(claims);
            this.refreshToken = refreshToken;
        }

        @Override
        public String id() {
            return id;
        }

        @Override
        public CompletableFuture<ApiCallerIdentity> toCaller(String remoteAddress) {
            return orAnonymous(remoteAddress, keys -> {
                IdentityProvider provider = keys.provider();
                if (!provider.issuer().equals(originalProvider.issuer())
                        || !provider.client().equals(originalProvider.client())
                        || !provider.groupsClaim().equals(originalProvider.groupsClaim())) {
                    throw new SignInRejectedException("the cluster's identity provider has changed; sign in again");
                }
                return currentClaims(keys).thenApply(unchecked(current -> requireSameUser(toUser(provider, current))));
            });
        }

        /** Rejects a refreshed token for another user (OpenID Connect Core 1.0 section 12.2). */
        private Actor.User requireSameUser(Actor.User user) throws SignInRejectedException {
            if (!user.id().equals(id)) {
                throw new SignInRejectedException("the identity provider returned another user; sign in again");
            }
            return user;
        }

        /** Concurrent requests share one refresh, because the provider may accept each refresh token only once. */
        private synchronized CompletableFuture<Claims> currentClaims(ProviderKeyCache keys) {
            boolean due =
                    claims.isDone() && (claims.isCompletedExceptionally() || isExpired(keys.provider(), claims.join()));
            String token = refreshToken;
            if (due && token != null) {
                claims = keys.client()
                        .thenApplyAsync(unchecked(client -> client.refresh(token)), refreshExecutor)
                        .thenCompose(tokens -> {
                            refreshToken = tokens.refreshToken();
                            return verify(keys, tokens.idToken(), null);
                        });
            }
            return claims;
        }
    }

    @Override
    public void close() {
        signInExecutor.shutdownNow();
        refreshExecutor.shutdownNow();
    }
}
