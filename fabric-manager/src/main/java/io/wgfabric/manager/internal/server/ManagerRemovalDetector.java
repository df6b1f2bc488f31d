package io.wgfabric.manager.internal.server;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.client.ProxySettings;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.IdentityStore;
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
 * Detects whether this manager was removed from the cluster. It polls the other managers while this one has no quorum.
 * A manager that was excluded by a recovery, or that missed the end of its own removal, would otherwise wait forever.
 * Non-blocking and not thread-safe.
 */
public final class ManagerRemovalDetector {

    private static final Logger LOGGER = System.getLogger(ManagerRemovalDetector.class.getName());
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(3);

    private final List<ControlPlaneClient> managers;
    private final Supplier<StateVersion> localVersion;
    private long lastPollNanos = System.nanoTime();
    private CompletableFuture<@Nullable StateVersion> pendingPoll = CompletableFuture.completedFuture(null);

    ManagerRemovalDetector(List<String> apiAddresses, SSLContext tls, Supplier<StateVersion> localVersion) {
        managers = apiAddresses.stream()
                .map(api -> new ControlPlaneClient(tls, ProxySettings.NONE, List.of(api), null))
                .toList();
        this.localVersion = localVersion;
    }

    /**
     * Creates a detector for this manager's removal from the cluster. It ignores removal reports that are older than
     * the local cluster state.
     */
    public static ManagerRemovalDetector of(
            DataDirectory directory, ManagerCredentials credentials, FabricStateReplica fabric) throws IOException {
        IdentityStore.Identity identity = directory.identityStore().identity();
        ClusterTrustManager trust = new ClusterTrustManager(
                credentials::trustBundle,
                identity.cluster(),
                remote -> remote.role() == NodeRole.MGMT && !remote.node().equals(identity.node()),
                fabric.clock());
        StateVersion storedVersion;
        try {
            storedVersion = new LocalNodeStore(directory.identityStore())
                    .restoreNetmap(fabric.clock())
                    .stateVersion();
        } catch (CryptoException e) {
            LOGGER.log(Level.WARNING, "Cannot verify the stored netmap: {0}", e.getMessage());
            storedVersion = StateVersion.NONE;
        }
        StateVersion minVersion = storedVersion;
        return new ManagerRemovalDetector(directory.managers().api(), credentials.sslContext(trust), () -> {
            StateVersion replicaVersion = fabric.view().stateVersion();
            return replicaVersion.isBefore(minVersion) ? minVersion : replicaVersion;
        });
    }

    /** Throws if this manager was removed from the cluster. Polls the other managers periodically to find out. */
    public void check() throws IOException {
        if (!pendingPoll.isDone()) {
            return;
        }
        StateVersion removedAt = pendingPoll.getNow(null);
        if (removedAt != null) {
            throw new IOException(
                    removedAt.epoch() > localVersion.get().epoch()
                            ? "the cluster was recovered without this manager (cluster epoch " + removedAt.epoch()
                                    + ", local epoch " + localVersion.get().epoch()
                                    + "); " + RecoveryAdvice.REJOIN
                            : "this manager was removed from the cluster; " + RecoveryAdvice.REJOIN);
        }
        if (System.nanoTime() - lastPollNanos >= POLL_INTERVAL.toNanos()) {
            lastPollNanos = System.nanoTime();
            pendingPoll = CompletableFuture.supplyAsync(this::poll);
        }
    }

    /**
     * Asks the other managers whether this manager was removed from the cluster. Returns the state version in their
     * reply if so, or else null. Versions older than the local one are ignored. So are managers without a leader, which
     * may still need this one's vote.
     */
    private @Nullable StateVersion poll() {
        for (ControlPlaneClient manager : managers) {
            try {
                manager.call("GET", "/v1/status", null, String.class);
            } catch (ControlPlaneException e) {
                if (e.is(ProblemType.NODE_REMOVED) && !e.asOf().isBefore(localVersion.get()) && isReady(manager)) {
                    return e.asOf();
                }
            }
        }
        return null;
    }

    private static boolean isReady(ControlPlaneClient manager) {
        try {
            manager.call("GET", "/readyz", null, String.class);
            return true;
        } catch (ControlPlaneException e) {
            return false;
        }
    }
}
