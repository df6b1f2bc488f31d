package io.wgfabric.manager.internal.rest.auth;

import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.rateLimited;

import io.wgfabric.api.ApiProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.internal.manager.IdentityProviderStore;
import io.wgfabric.manager.internal.oidc.IdTokenVerifier;
import io.wgfabric.manager.internal.oidc.OpenIdClient;
import io.wgfabric.manager.internal.oidc.SignInRejectedException;
import io.wgfabric.manager.internal.rest.auth.WebUiSessionStore.SessionOwner;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.SignInRequest;
import io.wgfabric.manager.internal.rest.messages.SignInMessages.DeviceSignIn;
import io.wgfabric.manager.internal.rest.messages.SignInMessages.IdentityProviderHealth;
import io.wgfabric.manager.internal.rest.messages.SignInMessages.UserTokenResponse;
import io.wgfabric.manager.internal.rest.routing.ApiCallerIdentity;
import io.wgfabric.manager.internal.rest.routing.ProblemDetails;
import io.wgfabric.manager.internal.rest.routing.ProblemDetailsException;
import io.wgfabric.protocol.internal.ratelimit.PerIpQuota;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates users with the cluster's OpenID Connect provider. Its claims are trusted for at most
 * {@link IdentityProvider#recheck}, and groups are mapped to roles on every request.
 *
 * <p>No method blocks. Valid tokens and sessions are checked on the calling thread. Sign-in attempts, which anyone can
 * make, and session refreshes wait for the provider on separate threads. Thread-safe.
 */
public final class OidcAuthenticator implements AutoCloseable {
    private static final int REFRESH_THREADS = 4;
    private static final int MAX_SIGN_INS = 64;
    private static final int MAX_SIGN_INS_PER_SOURCE = 4;

    static final ThreadFactory THREADS = task -> {
        Thread thread = new Thread(task, "fabric-sign-in");
        thread.setDaemon(true);
        return thread;
    };

    private final IdentityProviderStore store;
    private final InstantSource clock;
    private final TerminalSignInBroker terminals;
    private final AtomicReference<@Nullable RelyingParty> current = new AtomicReference<>();

    /** Limits anonymous callers, by source address. */
    private final PerIpQuota signInQuota = new PerIpQuota(MAX_SIGN_INS, MAX_SIGN_INS_PER_SOURCE);

    /** Limits known callers, by ID. */
    private final PerIpQuota userQuota = new PerIpQuota(MAX_SIGN_INS, MAX_SIGN_INS_PER_SOURCE);

    /** Bounded by the quotas. */
    private final ExecutorService signInExecutor = Executors.newCachedThreadPool(THREADS);

    /** Queues at most one task per session. */
    private final ExecutorService refreshExecutor = Executors.newFixedThreadPool(REFRESH_THREADS, THREADS);

    public OidcAuthenticator(IdentityProviderStore store, InstantSource clock) {
        this.store = store;
        this.clock = clock;
        terminals = new TerminalSignInBroker(store::sessionCipher, clock);
    }

    public IdentityProviderStore store() {
        return store;
    }

    private <T> CompletableFuture<T> withProvider(Step<RelyingParty, CompletableFuture<T>> action) {
        IdentityProvider provider = store.provider().orElse(null);
        if (provider == null) {
            return CompletableFuture.failedFuture(new SignInRejectedException(
                    "this cluster has no identity provider; request an operator credential file from an admin"));
        }
        return CompletableFuture.completedFuture(partyFor(provider)).thenCompose(unchecked(action));
    }

    RelyingParty partyFor(IdentityProvider provider) {
        return Objects.requireNonNull(
                current.updateAndGet(old -> old != null && old.provider().equals(provider) ? old : newParty(provider)));
    }

    /** Runs a blocking step of a sign-in, which counts against the quota of its source address. */
    <T> CompletableFuture<T> signInStep(String remoteAddress, Step<RelyingParty, T> step) {
        return orProblem(offload(signInQuota, remoteAddress, step));
    }

    private RelyingParty newParty(IdentityProvider provider) {
        return new RelyingParty(
                provider, new ProviderKeyCache(provider, () -> store.clientSecret(provider), clock), clock);
    }

    /** Returns whether a bearer token is a CLI user's credential, or a JWT, which starts with Base64-encoded JSON. */
    static boolean isUserToken(String token) {
        return token.startsWith(TerminalSignInBroker.CREDENTIAL.prefix()) || token.startsWith("ey");
    }

    /**
     * Authenticates a caller that presents a CLI user's credential or an ID token.
     *
     * @param rateLimit runs, and may throw, before a token that no known key has signed waits for new keys
     */
    CompletableFuture<ApiCallerIdentity> authenticate(String token, String remoteAddress, Runnable rateLimit) {
        return orAnonymous(remoteAddress, party -> {
            IdentityProvider provider = party.provider();
            if (token.startsWith(TerminalSignInBroker.CREDENTIAL.prefix())) {
                return CompletableFuture.completedFuture(
                        terminals.open(TerminalSignInBroker.CREDENTIAL, provider, token));
            }
            CompletableFuture<IdTokenVerifier> verifier = party.keys().verifierFor(token);
            if (!verifier.isDone() && !isKnown(party, token)) {
                rateLimit.run();
            }
            return verifier.thenApply(unchecked(keys -> VerifiedUser.of(keys.verify(token, null), provider)));
        });
    }

    /** Authenticates a user who has signed in to manage their own nodes. */
    ApiCallerIdentity authenticateAccount(String token, String remoteAddress) {
        return store.provider()
                .flatMap(provider -> NodeSignInBroker.ACCOUNT.open(store.sessionCipher(), provider, token))
                .filter(session -> clock.instant().isBefore(session.expires()))
                .map(session -> unlessRemoved(new ApiCallerIdentity.AccountUser(session.user(), remoteAddress)))
                .orElse(new ApiCallerIdentity.Anonymous(remoteAddress, "session has expired; sign in again"));
    }

    private ApiCallerIdentity unlessRemoved(ApiCallerIdentity caller) {
        return store.user(caller.actor().id())
                .filter(user -> user.removed() != null)
                .<ApiCallerIdentity>map(user -> new ApiCallerIdentity.Anonymous(
                        caller.remoteAddress(), String.valueOf(user.accessProblem(null))))
                .orElse(caller);
    }

    private boolean isKnown(RelyingParty party, String idToken) {
        ProviderKeyCache.Entry entry = party.keys().latest().orElse(null);
        try {
            return entry != null
                    && !VerifiedUser.of(entry.verifier().verify(idToken, null), party.provider())
                            .isExpired(party.provider(), clock.instant());
        } catch (SignInRejectedException e) {
            return false;
        }
    }

    public CompletableFuture<URI> authorizationUri(OpenIdClient.SignInAttempt attempt) {
        return orProblem(
                party -> party.keys().client().thenApply(unchecked(client -> client.authorizationUri(attempt))));
    }

    /** Completes a browser sign-in by exchanging its authorization code. Fails if the user has no role. */
    public CompletableFuture<SessionOwner> redeem(
            OpenIdClient.SignInAttempt attempt, SignInRequest response, String remoteAddress) {
        return signInStep(remoteAddress, party -> {
            OpenIdClient.Tokens tokens = party.client().redeem(attempt, response);
            return new OidcSessionOwner(
                    party.provider(), party.verifySignIn(tokens, attempt.nonce()), tokens.refreshToken());
        });
    }

    /** Starts a CLI sign-in. */
    public CompletableFuture<DeviceSignIn> startDeviceSignIn(String remoteAddress) {
        return signInStep(remoteAddress, terminals::start);
    }

    /** Asks the provider once whether the user has confirmed a CLI sign-in. */
    public CompletableFuture<UserTokenResponse> pollDeviceSignIn(String deviceCode, String remoteAddress) {
        return signInStep(remoteAddress, party -> terminals.poll(party, deviceCode));
    }

    /** Renews a CLI user's credential. */
    public CompletableFuture<UserTokenResponse> refresh(String refreshToken) {
        return orProblem(party -> {
            var grant = terminals.open(TerminalSignInBroker.REFRESH_TOKEN, party.provider(), refreshToken);
            // The quota would mistake a subject with colons for an IPv6 address.
            String user = Bytes.sha256(grant.user().subject().getBytes(StandardCharsets.UTF_8))
                    .hex();
            return offload(userQuota, user, same -> terminals.refresh(same, grant))
                    .apply(party);
        });
    }

    /** Tests the provider from this manager, bypassing the cache. */
    public CompletableFuture<IdentityProviderHealth> check(URI redirectUri, String callerId) {
        if (store.provider().isEmpty()) {
            return CompletableFuture.completedFuture(new IdentityProviderHealth(null, null, List.of()));
        }
        return orProblem(offload(userQuota, callerId, party -> {
            IdentityProvider provider = party.provider();
            try {
                List<String> warnings =
                        new ArrayList<>(OpenIdClient.discover(provider, () -> store.clientSecret(provider))
                                .check(redirectUri));
                if (party.lacksRefreshTokens()) {
                    warnings.add(RelyingParty.NO_REFRESH_TOKEN);
                }
                return new IdentityProviderHealth(provider.issuer(), null, warnings);
            } catch (IOException e) {
                return new IdentityProviderHealth(provider.issuer(), e.getMessage(), List.of());
            }
        }));
    }

    /** Moves a blocking step to a thread of its own, which counts against the caller's quota. */
    private <T> Step<RelyingParty, CompletableFuture<T>> offload(
            PerIpQuota quota, String caller, Step<RelyingParty, T> step) {
        return party -> {
            if (!quota.tryAcquire(caller, 1)) {
                throw rateLimited("too many sign-in attempts are in progress; retry later");
            }
            return CompletableFuture.completedFuture(party)
                    .thenApplyAsync(unchecked(step), signInExecutor)
                    .whenComplete((result, failure) -> quota.release(caller, 1));
        };
    }

    private CompletableFuture<ApiCallerIdentity> orAnonymous(
            String remoteAddress, Step<RelyingParty, CompletableFuture<VerifiedUser>> verify) {
        CompletableFuture<Actor.User> authorized = withProvider(party ->
                verify.apply(party).thenApply(unchecked(user -> user.authorize(party.provider(), clock.instant()))));
        return authorized.handle((user, failure) -> {
            if (failure == null) {
                return unlessRemoved(new ApiCallerIdentity.OidcUser(user, remoteAddress));
            }
            if (ProblemDetails.unwrap(failure) instanceof SignInRejectedException rejection) {
                return new ApiCallerIdentity.Anonymous(remoteAddress, rejection.getMessage());
            }
            throw toProblem(failure);
        });
    }

    private <T> CompletableFuture<T> orProblem(Step<RelyingParty, CompletableFuture<T>> action) {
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
                        cause.getMessage() + "; operator credential files still work")
                : new CompletionException(cause);
    }

    interface Step<T, R> {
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
        private final String binding;
        private final VerifiedUser original;
        private volatile @Nullable String refreshToken;

        /** The latest verification, or the refresh that is in progress. Guarded by {@code this}. */
        private CompletableFuture<VerifiedUser> latest;

        OidcSessionOwner(IdentityProvider provider, VerifiedUser user, @Nullable String refreshToken)
                throws SignInRejectedException {
            id = user.authorize(provider, clock.instant()).id();
            binding = VerifiedUser.binding(provider);
            original = user;
            latest = CompletableFuture.completedFuture(user);
            this.refreshToken = refreshToken;
        }

        @Override
        public String id() {
            return id;
        }

        @Override
        public CompletableFuture<ApiCallerIdentity> toCaller(String remoteAddress) {
            return orAnonymous(remoteAddress, this::currentUser);
        }

        /** Concurrent requests share one refresh, because the provider may accept each refresh token only once. */
        private synchronized CompletableFuture<VerifiedUser> currentUser(RelyingParty party)
                throws SignInRejectedException {
            if (!VerifiedUser.binding(party.provider()).equals(binding)) {
                throw new SignInRejectedException("the cluster's identity provider has changed; sign in again");
            }
            if (latest.isDone()
                    && (latest.isCompletedExceptionally()
                            || latest.join().isExpired(party.provider(), clock.instant()))) {
                latest = CompletableFuture.completedFuture(party)
                        .thenApplyAsync(unchecked(this::refreshUser), refreshExecutor);
            }
            return latest;
        }

        private VerifiedUser refreshUser(RelyingParty party) throws IOException {
            String token = refreshToken;
            if (token == null) {
                throw new SignInRejectedException("session has expired because " + RelyingParty.NO_REFRESH_TOKEN);
            }
            OpenIdClient.Tokens tokens = party.client().refresh(token);
            refreshToken = tokens.refreshToken();
            return party.verifyRefresh(tokens, original.subject(), original.name());
        }
    }

    @Override
    public void close() {
        signInExecutor.shutdownNow();
        refreshExecutor.shutdownNow();
    }
}
