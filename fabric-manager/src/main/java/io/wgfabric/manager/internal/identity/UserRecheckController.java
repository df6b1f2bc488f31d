package io.wgfabric.manager.internal.identity;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.api.internal.state.ProviderAccount;
import io.wgfabric.api.internal.state.ProviderAccount.CheckResult;
import io.wgfabric.api.internal.state.User;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.identity.IdentityCommands.RecheckUsers;
import io.wgfabric.core.internal.identity.IdentityCommands.UserCheck;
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
 * Asks the identity provider whether the users still exist, and in which groups. Providers announce neither, so only a
 * refresh reveals it. Only the Raft leader refreshes, because a provider may accept each refresh token only once.
 * {@link ProviderAccount} decides what a result means.
 */
public final class UserRecheckController implements AutoCloseable {
    private static final System.Logger LOGGER = System.getLogger(UserRecheckController.class.getName());

    /** The number of users that are checked at once. */
    private static final int CONCURRENT_CHECKS = 16;

    /** A slow provider may have rotated the token already, so giving up on its response would lock the user out. */
    private static final Duration REFRESH_TIMEOUT = Duration.ofMinutes(1);

    private final FabricStateReplica fabric;
    private final OidcAuthenticator oidc;
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(OidcAuthenticator.THREADS);
    private final ExecutorService requests = Executors.newFixedThreadPool(CONCURRENT_CHECKS, OidcAuthenticator.THREADS);

    /**
     * The results that are not committed yet. They may hold rotated tokens, so they are retried even after a loss of
     * leadership.
     */
    private final Queue<UserCheck> unstored = new ConcurrentLinkedQueue<>();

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
            storeResults();
            IdentityProvider provider = oidc.store().provider().orElse(null);
            // A new leader waits for one tick, in which its predecessor can store its tokens.
            boolean isEstablished = wasLeader;
            wasLeader = provider != null && fabric.log().status().isLeader();
            if (provider != null && wasLeader && isEstablished && isDue(provider)) {
                Instant start = fabric.clock().instant();
                recheckAll(oidc.partyFor(provider));
                lastRound = start;
            }
        } catch (RuntimeException e) {
            LOGGER.log(System.Logger.Level.WARNING, "Cannot recheck the users; retrying: {0}", e.getMessage());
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
        FabricStateView view = fabric.confirmedView();
        CompletableFuture.allOf(view.users().stream()
                        .filter(user -> needsCheck(party, user))
                        .map(user -> CompletableFuture.runAsync(() -> recheckIfLeader(party, user.id()), requests))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
        storeResults();
        if (failure != null) {
            LOGGER.log(
                    System.Logger.Level.WARNING,
                    "Cannot recheck some users, who keep their access for signIn.maxUnconfirmed: {0}",
                    failure);
        }
    }

    /** A user without access is checked too, because the provider may enable the account again. */
    private static boolean needsCheck(RelyingParty party, User user) {
        return user.account() != null && (user.account().hasAccess() || usableToken(party, user) != null);
    }

    /** A refresh token is sent only to the provider that has issued it. */
    private static @Nullable Bytes usableToken(RelyingParty party, User user) {
        return user.account() != null && user.issuer().equals(party.provider().issuer())
                ? user.account().refreshToken()
                : null;
    }

    /** Reads the user again, who may have signed in since the round began. */
    private void recheckIfLeader(RelyingParty party, String id) {
        if (fabric.log().status().isLeader() && !timer.isShutdown()) {
            fabric.view().user(id).ifPresent(user -> recheck(party, user));
        }
    }

    private void recheck(RelyingParty party, User user) {
        ProviderAccount account = Objects.requireNonNull(user.account());
        UserCheck check = check(party, user, account.signInRevision());
        ProviderAccount next = account.afterCheck(
                check.result(),
                account.signedOut(),
                fabric.time(),
                party.provider().maxUnconfirmed());
        if (check.result() != CheckResult.CONFIRMED && check.refreshToken() == null && next.equals(account)) {
            return;
        }
        unstored.add(check);
        // Only a confirmation that changes nothing can wait for others.
        if (check.result() != CheckResult.CONFIRMED
                || check.refreshToken() != null
                || check.groups() != null
                || unstored.size() >= CONCURRENT_CHECKS) {
            storeResults();
        }
    }

    /** Never throws, because a check that cannot run must count against the limit too. */
    private UserCheck check(RelyingParty party, User user, Revision signIn) {
        Bytes sealed = usableToken(party, user);
        if (sealed == null) {
            return new UserCheck(user.id(), signIn, CheckResult.FAILED, null, null);
        }
        Bytes rotated = null;
        try {
            String token = oidc.store().unsealRefreshToken(user.id(), sealed);
            Tokens tokens = party.client().withIdleTimeout(REFRESH_TIMEOUT).refresh(token);
            String next = Objects.requireNonNull(tokens.refreshToken());
            rotated = next.equals(token) ? null : oidc.store().sealRefreshToken(user.id(), next);
            SortedSet<String> groups = currentGroups(party, tokens, user);
            return new UserCheck(
                    user.id(), signIn, CheckResult.CONFIRMED, groups.equals(user.groups()) ? null : groups, rotated);
        } catch (IOException | RuntimeException e) {
            if (e instanceof SignInRejectedException rejection && rejection.isRefusal()) {
                return new UserCheck(user.id(), signIn, CheckResult.REFUSED, null, rotated);
            }
            failure = user.name() + ": " + e.getMessage();
            return new UserCheck(user.id(), signIn, CheckResult.FAILED, null, rotated);
        }
    }

    private static SortedSet<String> currentGroups(RelyingParty party, Tokens tokens, User user) throws IOException {
        try {
            return party.verifyRefresh(tokens, user.subject());
        } catch (SignInRejectedException e) {
            if (e.code().equals(SignInRejectedException.NO_GROUPS)) {
                return Collections.emptySortedSet();
            }
            throw e;
        }
    }

    /** Results that arrive while a command is in flight share the next one. */
    private synchronized void storeResults() {
        List<UserCheck> batch = List.copyOf(unstored);
        if (!batch.isEmpty()) {
            submit(new RecheckUsers(batch));
            unstored.removeAll(batch);
        }
    }

    private void submit(Command command) {
        fabric.call(Actor.system("sign-in"), new RequestId("recheck:" + UUID.randomUUID()))
                .trySubmit(command);
    }

    /** Waits briefly for the checks in progress, because a user whose rotated token is lost has to sign in again. */
    @Override
    public void close() {
        timer.shutdown();
        try {
            var unused = timer.awaitTermination(2, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        // The queued checks do nothing now, but the timer thread waits for them.
        requests.shutdownNow().forEach(Runnable::run);
    }
}
