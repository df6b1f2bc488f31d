package io.wgfabric.manager.internal.rest.auth;

import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.User;
import io.wgfabric.api.node.NodeOwner;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.InternalCommand;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.manager.internal.oidc.OpenIdClient.Tokens;
import io.wgfabric.manager.internal.oidc.SignInRejectedException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.SortedSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Asks the identity provider whether the owners of nodes still exist, and in which groups. Providers announce neither, so
 * only a refresh reveals it. Only the Raft leader refreshes, because a provider may accept each refresh token only once.
 * Anything but a clear refusal leaves a user's access as it is, so that an outage locks no one out.
 */
public final class UserRecheckController implements AutoCloseable {
    private static final System.Logger LOGGER = System.getLogger(UserRecheckController.class.getName());

    /** The number of users that are checked at once. */
    private static final int BATCH_SIZE = 16;

    /** The errors that concern the user, and not the client or the provider (RFC 6749 section 5.2). */
    private static final Set<String> REFUSALS = Set.of("invalid_grant", "access_denied");

    /** A slow provider may have rotated the token already, so giving up on its response would lock the user out. */
    private static final Duration REFRESH_TIMEOUT = Duration.ofMinutes(1);

    private final FabricStateReplica fabric;
    private final OidcAuthenticator oidc;
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(OidcAuthenticator.THREADS);
    private final ExecutorService requests = Executors.newCachedThreadPool(OidcAuthenticator.THREADS);

    /** The rotated tokens that are not committed yet. They are retried even after a loss of leadership. */
    private final Queue<InternalCommand.RefreshToken> unstored = new ConcurrentLinkedQueue<>();

    private volatile @Nullable String failure;

    // Confined to the timer thread.
    private boolean wasLeader;
    private @Nullable Instant lastRound;

    public UserRecheckController(FabricStateReplica fabric, OidcAuthenticator oidc) {
        this.fabric = fabric;
        this.oidc = oidc;
    }

    public void start() {
        var unused = timer.scheduleWithFixedDelay(this::tick, 1, 1, TimeUnit.SECONDS);
    }

    private void tick() {
        try {
            storeRotatedTokens();
            IdentityProvider provider = oidc.store()
                    .provider()
                    .filter(settings -> settings.nodes() != null)
                    .orElse(null);
            // A new leader waits for one tick, in which its predecessor can store its tokens.
            boolean isEstablished = wasLeader;
            wasLeader = provider != null && fabric.log().status().isLeader();
            if (provider != null && wasLeader && isEstablished && isDue(provider)) {
                Instant start = fabric.clock().instant();
                recheckAll(oidc.partyFor(provider));
                lastRound = start;
            }
        } catch (RuntimeException e) {
            LOGGER.log(
                    System.Logger.Level.WARNING, "Cannot recheck the owners of nodes; retrying: {0}", e.getMessage());
        }
    }

    /** A round starts early, so that it has ended within the interval. */
    private boolean isDue(IdentityProvider provider) {
        return lastRound == null
                || Duration.between(lastRound, fabric.clock().instant())
                                .abs()
                                .compareTo(provider.recheck().multipliedBy(3).dividedBy(4))
                        >= 0;
    }

    private void recheckAll(RelyingParty party) {
        failure = null;
        List<String> owners = fabric.view().nodes().stream()
                .map(Node::owner)
                .filter(Objects::nonNull)
                .map(NodeOwner::id)
                .distinct()
                .toList();
        for (int from = 0;
                from < owners.size() && fabric.log().status().isLeader() && !timer.isShutdown();
                from += BATCH_SIZE) {
            FabricStateView view = fabric.freshView().toCompletableFuture().join();
            CompletableFuture.allOf(owners.stream()
                            .skip(from)
                            .limit(BATCH_SIZE)
                            .flatMap(id -> view.user(id).stream())
                            .filter(user -> user.session() != null
                                    && user.issuer().equals(party.provider().issuer()))
                            .map(user -> CompletableFuture.runAsync(() -> recheck(party, user), requests))
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
        }
        if (failure != null) {
            LOGGER.log(
                    System.Logger.Level.WARNING,
                    "Cannot recheck some users, whose nodes keep their access until they expire: {0}",
                    failure);
        }
    }

    private void recheck(RelyingParty party, User user) {
        User.Session session = Objects.requireNonNull(user.session());
        try {
            SortedSet<String> groups = fetchGroups(party, user, session);
            if (!Objects.equals(groups, session.refused() ? null : user.groups())) {
                submit(new InternalCommand.RecheckUser(user.id(), session.revision(), groups));
            }
        } catch (IOException e) {
            failure = e.getMessage();
        }
    }

    /** Returns the user's groups, or null if the provider refuses the user. */
    private @Nullable SortedSet<String> fetchGroups(RelyingParty party, User user, User.Session session)
            throws IOException {
        String token = oidc.store().unsealRefreshToken(user.id(), session.refreshToken());
        try {
            Tokens tokens = party.client().withIdleTimeout(REFRESH_TIMEOUT).refresh(token);
            String next = Objects.requireNonNull(tokens.refreshToken());
            if (!next.equals(token)) {
                unstored.add(new InternalCommand.RefreshToken(
                        user.id(), session.revision(), oidc.store().sealRefreshToken(user.id(), next)));
                storeRotatedTokens();
            }
            return party.verifyRefresh(tokens, user.subject(), user.name()).storableGroups(party.provider());
        } catch (SignInRejectedException e) {
            if (e.code().equals(SignInRejectedException.NO_GROUPS)) {
                return Collections.emptySortedSet();
            }
            if (REFUSALS.contains(e.code())) {
                return null;
            }
            throw e;
        }
    }

    /** Tokens that arrive while a command is in flight share the next one. */
    private synchronized void storeRotatedTokens() {
        List<InternalCommand.RefreshToken> batch = List.copyOf(unstored);
        if (!batch.isEmpty()) {
            submit(new InternalCommand.StoreRefreshTokens(batch));
            unstored.removeAll(batch);
        }
    }

    private void submit(Command command) {
        fabric.submit(Actor.system("sign-in"), new RequestId("recheck:" + UUID.randomUUID()), command)
                .toCompletableFuture()
                .join();
    }

    /** Waits briefly for a batch in progress, because a user whose rotated token is lost has to sign in again. */
    @Override
    public void close() {
        timer.shutdown();
        try {
            var unused = timer.awaitTermination(2, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        requests.shutdownNow();
    }
}
