package io.wgfabric.agent.internal.netmap;

import io.wgfabric.agent.internal.membership.CertificateRenewer;
import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.NetmapStreamClient;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.netmap.MissedNetmapDeltaException;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.netmap.VerifiedNetmap;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.wire.ProbeMessages.ProbeInstruction;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Receives netmaps and this node's membership status from the managers. Readable from any thread. */
public final class NetmapReceiver implements AutoCloseable {
    private static final Logger LOGGER = System.getLogger(NetmapReceiver.class.getName());

    private final NodeId node;
    private final IdentityStore.Identity identity;
    private final VerifiedNetmapStore netmapStore;
    private final ControlPlaneClient client;
    private final CertificateRenewer renewer;
    private final Runnable onChange;
    private final NetmapStreamClient watch;

    private volatile @Nullable Netmap netmap;
    private volatile @Nullable String removalReason;
    private volatile boolean mayRejoin;
    private volatile @Nullable Exclusion exclusion;
    private volatile boolean awaitingApproval;
    private volatile boolean replaceable;
    private volatile Runnable relayRefreshListener = () -> {};
    private volatile Runnable onStream = () -> {};
    private volatile Consumer<ProbeInstruction> probeListener = instruction -> {};

    /** @param onChange called when the netmap changes, or the node is excluded or removed */
    public NetmapReceiver(
            IdentityStore.Identity identity,
            VerifiedNetmapStore netmapStore,
            ControlPlaneClient client,
            CertificateRenewer renewer,
            Runnable onChange) {
        this.identity = identity;
        node = identity.node();
        this.netmapStore = netmapStore;
        this.client = client;
        this.renewer = renewer;
        this.onChange = onChange;
        watch = new NetmapStreamClient(client, new WatchListener());
    }

    /** Loads the stored netmap. Its managers are tried after the preferred ones, which may no longer exist. */
    public void restore(SignedNetmap stored, List<String> preferredManagers) {
        try {
            NetmapVerifier.RestoreResult result = netmapStore.restore(stored);
            if (result.error() != null) {
                String message = "A stored netmap update is corrupt; using the last valid netmap: {0}";
                LOGGER.log(Level.WARNING, message, result.error());
            }
            Netmap restored = result.verified().netmap();
            netmap = restored;
            Set<String> managers = new LinkedHashSet<>(preferredManagers);
            managers.addAll(ControlPlaneClient.orderFor(identity.name(), restored.managerApis()));
            client.setManagers(List.copyOf(managers));
            client.setOverlayAddresses(NodeClientFactory.overlayApis(identity, restored));
        } catch (CryptoException e) {
            LOGGER.log(Level.ERROR, "Ignoring the stored netmap and waiting for a manager: {0}", e.getMessage());
        }
    }

    public void start() {
        watch.start();
    }

    /**
     * Reopens the watch stream on a new connection. Call this after the client certificate or an address has changed.
     */
    public void reopen() {
        watch.reopen();
    }

    @Override
    public void close() {
        watch.close();
    }

    public @Nullable Netmap netmap() {
        return netmap;
    }

    public Netmap.@Nullable Member self() {
        Netmap current = netmap;
        return current == null ? null : current.member(node).orElse(null);
    }

    public @Nullable VerifiedNetmap verified() {
        return netmapStore.current();
    }

    public long rejectedCount() {
        return netmapStore.rejectedCount();
    }

    public long streamCount() {
        return watch.streamCount();
    }

    /** Returns the ID of the open watch stream. IDs count up from 1; 0 means that none is open. */
    public long currentStream() {
        return watch.currentStream();
    }

    public NetmapStreamClient watch() {
        return watch;
    }

    /** Makes this node count as removed if a cluster of a later epoch has no record of it. */
    public void setReplaceable() {
        replaceable = true;
    }

    public void onStream(Runnable listener) {
        onStream = listener;
    }

    public void setRelayRefreshListener(Runnable listener) {
        relayRefreshListener = listener;
    }

    public void setProbeListener(Consumer<ProbeInstruction> listener) {
        probeListener = listener;
    }

    /** Returns whether this node is quarantined or has expired. */
    public boolean isExcluded() {
        return exclusion != null;
    }

    public @Nullable Exclusion exclusion() {
        return exclusion;
    }

    public @Nullable String removalReason() {
        return removalReason;
    }

    /** Returns whether this node was removed without anyone having decided that it must stay out. */
    public boolean mayRejoin() {
        return mayRejoin;
    }

    /** Ends this node's membership. Only the first call has an effect. */
    public synchronized void markRemoved(String reason, boolean allowsRejoin) {
        if (removalReason == null) {
            mayRejoin = allowsRejoin;
            removalReason = reason;
            onChange.run();
        }
    }

    /** Returns why the current netmap is only in memory, or null if it is stored. */
    public @Nullable String storageError() {
        return netmapStore.storageError();
    }

    /** Stores the current netmap if that has failed before. */
    public void retryStorage() {
        if (storageError() != null) {
            netmapStore.flush();
        }
    }

    /** Makes a verified netmap the current one, if it contains this node. */
    private void accept(Netmap received) {
        if (received.member(node).isEmpty()) {
            return;
        }
        netmap = received;
        if (awaitingApproval) {
            LOGGER.log(Level.INFO, "Node was approved");
            awaitingApproval = false;
        }
        if (isExcluded()) {
            LOGGER.log(Level.INFO, "Node is active again; restoring its interfaces");
            exclusion = null;
        }
        client.setManagers(ControlPlaneClient.orderFor(identity.name(), received.managerApis()));
        client.setOverlayAddresses(NodeClientFactory.overlayApis(identity, received));
        onChange.run();
    }

    private final class WatchListener implements NetmapStreamClient.Listener {
        @Override
        public String query() {
            return netmapStore.watchQuery(isExcluded() || awaitingApproval);
        }

        @Override
        public void onOpen() {
            onStream.run();
        }

        @Override
        public boolean onNetmap(SignedNetmap signed) {
            return tryApply(() -> netmapStore.accept(signed));
        }

        @Override
        public boolean onDelta(String line) {
            return tryApply(() -> netmapStore.acceptDelta(line)) && !netmapStore.needsFull();
        }

        /** Applies a netmap update. Returns whether the watch stream is still usable. */
        private boolean tryApply(Supplier<Netmap> update) {
            try {
                accept(update.get());
                return true;
            } catch (MissedNetmapDeltaException e) {
                LOGGER.log(Level.INFO, "Requesting a full netmap: {0}", e.getMessage());
            } catch (CryptoException e) {
                LOGGER.log(
                        Level.WARNING, "Ignoring an invalid network configuration from a manager: {0}", e.getMessage());
                client.demoteStreamManager();
            }
            return false;
        }

        @Override
        public void onProbe(ProbeInstruction instruction) {
            probeListener.accept(instruction);
        }

        @Override
        public void onRelayRefresh() {
            relayRefreshListener.run();
        }

        @Override
        public void onPending(String message) {
            if (!awaitingApproval) {
                LOGGER.log(Level.WARNING, "Waiting for approval; the agent will continue automatically: {0}", message);
                awaitingApproval = true;
            }
        }

        @Override
        public void onRejected(String slug, String message, StateVersion asOf) {
            if (slug.equals(ProblemType.NODE_UNRECOGNIZED.slug())) {
                if (replaceable && asOf.epoch() > netmapStore.latestVersion().epoch()) {
                    markRemoved(NetmapStreamClient.LOST_IN_RESTORE, /* allowsRejoin= */ true);
                }
                return;
            }
            if (asOf.isBefore(netmapStore.latestVersion())) {
                LOGGER.log(
                        Level.INFO, "Ignoring an error from a manager whose cluster state is outdated: {0}", message);
                return;
            }
            boolean hasTimedOut = slug.equals(ProblemType.NODE_TIMED_OUT.slug());
            if (hasTimedOut || slug.equals(ProblemType.NODE_REMOVED.slug())) {
                markRemoved(NetmapStreamClient.exclusionReason(message), /* allowsRejoin= */ hasTimedOut);
            } else if (slug.equals(ProblemType.CERTIFICATE_EXPIRED.slug())) {
                renewer.markExpired();
            } else {
                Exclusion.of(slug, message)
                        .filter(next -> !next.equals(exclusion))
                        .ifPresent(this::exclude);
            }
        }

        private void exclude(Exclusion next) {
            LOGGER.log(Level.WARNING, "{0}. Deleting its interfaces", next.describe("Node"));
            exclusion = next;
            onChange.run();
        }
    }
}
