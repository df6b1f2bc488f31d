package io.wgfabric.manager.rest;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.IdentityProvider;
import io.wgfabric.api.Operator;
import io.wgfabric.core.wire.ProblemType;
import io.wgfabric.manager.oidc.OpenIdClient;
import io.wgfabric.manager.oidc.SignInRejectedException;
import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Identifies people by the word of the cluster's identity provider. That word counts for the provider's
 * {@link IdentityProvider#recheck} alone, and groups get their roles at each request. Whatever may wait for the provider
 * runs on {@link #threads}, so that a provider which hangs holds up neither nodes nor operators. Thread-safe.
 */
final class People implements AutoCloseable {
    private static final int THREADS = 4;
    private static final int QUEUE = 256;

    private final Fabric fabric;
    private final InstantSource clock;
    private final ThreadPoolExecutor threads;
    private volatile @Nullable Discovered discovered;

    private record Discovered(IdentityProvider provider, OpenIdClient client) {}

    People(Fabric fabric, InstantSource clock) {
        this.fabric = fabric;
        this.clock = clock;
        threads = new ThreadPoolExecutor(
                THREADS,
                THREADS,
                1,
                TimeUnit.MINUTES,
                new ArrayBlockingQueue<>(QUEUE),
                task -> {
                    Thread thread = new Thread(task, "fabric-sign-in");
                    thread.setDaemon(true);
                    return thread;
                },
                (task, pool) -> {
                    throw new ProblemException(
                            503, ProblemType.OVERLOADED, "too many wait for the identity provider; ask again");
                });
        threads.allowCoreThreadTimeOut(true);
    }

    Executor threads() {
        return threads;
    }

    Optional<IdentityProvider> provider() {
        return fabric.view().cluster().map(Cluster::provider);
    }

    private IdentityProvider requireProvider() throws SignInRejectedException {
        return provider().orElseThrow(() -> new SignInRejectedException("this cluster has no identity provider"));
    }

    private OpenIdClient client(IdentityProvider provider) throws IOException {
        Discovered known = discovered;
        if (known == null || !known.provider().equals(provider)) {
            known = new Discovered(provider, OpenIdClient.discover(provider.issuer(), provider.client()));
            discovered = known;
        }
        return known.client();
    }

    /** Returns the caller who shows this ID token as his credential. */
    Caller identify(String idToken, String from) {
        try {
            IdentityProvider provider = requireProvider();
            return caller(provider, client(provider).verify(idToken, null, provider.groupsClaim()), from);
        } catch (SignInRejectedException e) {
            return new Caller.Nobody(from, e.getMessage());
        } catch (IOException e) {
            throw problem(e);
        }
    }

    private Caller.Person caller(IdentityProvider provider, OpenIdClient.Claims claims, String from)
            throws SignInRejectedException {
        if (isOver(provider, claims)) {
            throw new SignInRejectedException("the token of " + claims.name() + " has expired");
        }
        Operator.AccessLevel access = provider.accessLevelFor(claims.groups())
                .orElseThrow(() -> new SignInRejectedException(claims.name()
                        + " is in no group that has a role here; ask the admin of the identity provider"));
        return new Caller.Person(claims.subject(), claims.name(), access, from);
    }

    private boolean isOver(IdentityProvider provider, OpenIdClient.Claims claims) {
        Instant now = clock.instant();
        return !now.isBefore(claims.expiresAt())
                || !now.isBefore(claims.issuedAt().plus(provider.recheck()));
    }

    /** Returns the provider's page at which this attempt goes on. */
    URI authorization(OpenIdClient.SignInAttempt attempt) {
        try {
            IdentityProvider provider = requireProvider();
            return client(provider).authorizationUri(attempt, provider.scopes());
        } catch (IOException e) {
            throw problem(e);
        }
    }

    /**
     * Ends an attempt with the code that the provider has given the browser.
     *
     * @throws ProblemException if the provider refuses or fails, or the person has no role
     */
    Sessions.Holder redeem(OpenIdClient.SignInAttempt attempt, String code) {
        try {
            IdentityProvider provider = requireProvider();
            OpenIdClient client = client(provider);
            OpenIdClient.Tokens tokens = client.redeem(attempt, code);
            OpenIdClient.Claims claims = client.verify(tokens.idToken(), attempt.nonce(), provider.groupsClaim());
            return new SignedIn(caller(provider, claims, "").id(), provider, claims, tokens.refreshToken());
        } catch (IOException e) {
            throw problem(e);
        }
    }

    private static ProblemException problem(IOException e) {
        return e instanceof SignInRejectedException
                ? new ProblemException(401, ProblemType.UNAUTHENTICATED, String.valueOf(e.getMessage()))
                : new ProblemException(
                        424, ProblemType.PROVIDER_FAILED, e.getMessage() + "; an operator's file works without it");
    }

    /** A person with a session at the page. His refresh token is in this manager's memory alone. */
    private final class SignedIn implements Sessions.Holder {
        private final String id;
        private final IdentityProvider first;
        private OpenIdClient.Claims claims;
        private @Nullable String refresh;

        SignedIn(String id, IdentityProvider first, OpenIdClient.Claims claims, @Nullable String refresh) {
            this.id = id;
            this.first = first;
            this.claims = claims;
            this.refresh = refresh;
        }

        @Override
        public String id() {
            return id;
        }

        @Override
        public boolean mayWait() {
            return true;
        }

        /** One request at a time asks the provider, since it may accept each refresh token once. */
        @Override
        public synchronized Caller caller(String from) {
            try {
                IdentityProvider provider = requireProvider();
                if (!provider.issuer().equals(first.issuer())
                        || !provider.client().equals(first.client())
                        || !provider.groupsClaim().equals(first.groupsClaim())) {
                    throw new SignInRejectedException("the cluster has another identity provider now");
                }
                String token = refresh;
                if (token != null && isOver(provider, claims)) {
                    OpenIdClient client = client(provider);
                    OpenIdClient.Tokens tokens = client.refresh(token);
                    refresh = tokens.refreshToken();
                    claims = client.verify(tokens.idToken(), null, provider.groupsClaim());
                }
                return People.this.caller(provider, claims, from);
            } catch (SignInRejectedException e) {
                return new Caller.Nobody(from, e.getMessage());
            } catch (IOException e) {
                throw problem(e);
            }
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
