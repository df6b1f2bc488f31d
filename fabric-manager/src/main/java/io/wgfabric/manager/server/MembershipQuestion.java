package io.wgfabric.manager.server;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.agent.ControlException;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.api.Role;
import io.wgfabric.api.StateVersion;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.replica.ReplicatedFabric;
import io.wgfabric.core.wire.ProblemType;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Asks the managers that this one knows whether it still belongs to them, now and then, while it waits for a majority:
 * one that was left behind by a recovery, or that missed the end of its own removal, would wait for ever. Used by one
 * thread at a time, which is not blocked.
 */
final class MembershipQuestion {
    /** Makes a question from what this manager knows at that time. */
    interface Source {
        MembershipQuestion open() throws IOException;
    }

    private static final Logger LOGGER = System.getLogger(MembershipQuestion.class.getName());
    private static final Duration PERIOD = Duration.ofSeconds(3);

    private final List<ControlClient> managers;
    private final Supplier<StateVersion> known;
    private long askedNanos = System.nanoTime();
    private CompletableFuture<@Nullable StateVersion> answer = CompletableFuture.completedFuture(null);

    /**
     * @param apis {@code HOST:PORT} of REST interfaces
     * @param tls shows this manager's certificate, and believes managers of its cluster
     * @param known the newest edition that this manager knows; a manager with an older one is not believed
     */
    MembershipQuestion(List<String> apis, SSLContext tls, Supplier<StateVersion> known) {
        managers = apis.stream()
                .map(api -> new ControlClient(tls, List.of(api), null))
                .toList();
        this.known = known;
    }

    /** Makes the question of the manager with this folder and replica; it knows the newer edition of the two. */
    static MembershipQuestion of(DataFolder folder, Credentials credentials, ReplicatedFabric fabric)
            throws IOException {
        NodeStore.Identity identity = folder.node().identity();
        ClusterTrustManager managers = new ClusterTrustManager(
                credentials::authorities,
                identity.cluster(),
                other -> other.role() == Role.MGMT && !other.node().equals(identity.node()),
                fabric.clock());
        StateVersion joined;
        try {
            joined = folder.configuration(fabric.clock()).stateVersion();
        } catch (CryptoException e) {
            LOGGER.log(Level.WARNING, "the stored configuration cannot be verified: {0}", e.getMessage());
            joined = StateVersion.NONE;
        }
        StateVersion atLeast = joined;
        return new MembershipQuestion(folder.managers().api(), credentials.tls(managers), () -> {
            StateVersion here = fabric.view().stateVersion();
            return here.isBefore(atLeast) ? atLeast : here;
        });
    }

    /** @throws IOException once a manager has said that this one is no member any more; the message says what to do */
    void check() throws IOException {
        if (!answer.isDone()) {
            return;
        }
        StateVersion gone = answer.getNow(null);
        if (gone != null) {
            StateVersion own = known.get();
            throw new IOException(
                    gone.epoch() > own.epoch()
                            ? "the cluster was recovered as epoch " + gone.epoch()
                                    + ", and this manager was left behind in"
                                    + " epoch " + own.epoch()
                                    + "; remove its data folder and join again with a new token"
                            : "this manager is no member of the cluster any more; remove its data folder and join again"
                                    + " with a new token");
        }
        if (System.nanoTime() - askedNanos >= PERIOD.toNanos()) {
            askedNanos = System.nanoTime();
            answer = CompletableFuture.supplyAsync(this::ask);
        }
    }

    /**
     * Returns the edition of a state in which this manager is no member, if another manager has one that is not older
     * than its own; else null. Only a manager that has a leader counts: one without may still need this one's vote.
     */
    private @Nullable StateVersion ask() {
        for (ControlClient manager : managers) {
            try {
                manager.call("GET", "/v1/status", null, String.class);
            } catch (ControlException e) {
                if (e.is(ProblemType.NODE_REMOVED) && !e.asOf().isBefore(known.get()) && isReady(manager)) {
                    return e.asOf();
                }
            }
        }
        return null;
    }

    private static boolean isReady(ControlClient manager) {
        try {
            manager.call("GET", "/readyz", null, String.class);
            return true;
        } catch (ControlException e) {
            return false;
        }
    }
}
