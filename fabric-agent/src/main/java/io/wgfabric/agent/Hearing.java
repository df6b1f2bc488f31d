package io.wgfabric.agent;

import io.wgfabric.api.NodeId;
import io.wgfabric.api.StateVersion;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.NetmapGapException;
import io.wgfabric.core.netmap.NetmapVerifier;
import io.wgfabric.core.netmap.SignedNetmap;
import io.wgfabric.core.netmap.VerifiedNetmap;
import io.wgfabric.core.wire.ProblemType;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Takes in what managers tell this node: the configuration, and whether the node is let in at all. Only the thread of
 * the watch changes it; any thread may read it.
 */
final class Hearing implements AutoCloseable {
    private static final Logger LOGGER = System.getLogger(Hearing.class.getName());

    private final NodeId node;
    private final NetmapGuard guard;
    private final ControlClient client;
    private final CertificateRenewal renewal;
    private final Runnable news;
    private final Watch watch;

    private volatile @Nullable Netmap netmap;
    private volatile @Nullable String removedBecause;
    private volatile @Nullable String quarantined;
    private volatile boolean waiting;
    private volatile Runnable onStream = () -> {};

    /** @param news called when there is another configuration to use, or none any more */
    Hearing(NodeId node, NetmapGuard guard, ControlClient client, CertificateRenewal renewal, Runnable news) {
        this.node = node;
        this.guard = guard;
        this.client = client;
        this.renewal = renewal;
        this.news = news;
        watch = new Watch(client, new Ears());
    }

    /**
     * Takes the stored configuration, before this node listens. The managers that it was told to ask may be wrong, or
     * gone by now, so it also asks those that it knows.
     */
    void restore(SignedNetmap stored, List<String> preferredManagers) {
        try {
            NetmapVerifier.RestoreResult found = guard.restore(stored);
            if (found.error() != null) {
                LOGGER.log(
                        Level.WARNING,
                        "of the stored configuration only what is before its damage is used: {0}",
                        found.error());
            }
            Netmap restored = found.verified().netmap();
            netmap = restored;
            Set<String> managers = new LinkedHashSet<>(preferredManagers);
            managers.addAll(restored.managerApis());
            client.setManagers(List.copyOf(managers));
            client.setWithin(restored.managerOverlayApis());
        } catch (CryptoException e) {
            LOGGER.log(Level.ERROR, "the stored configuration is not used, waiting for a manager: {0}", e.getMessage());
        }
    }

    void start() {
        watch.start();
    }

    /**
     * Opens the watch again over a new connection, since the client shows another certificate or an address has
     * changed.
     */
    void reopen() {
        watch.reopen();
    }

    @Override
    public void close() {
        watch.close();
    }

    /** Returns the configuration in use; null before the first. */
    @Nullable Netmap netmap() {
        return netmap;
    }

    /** Returns this node's entry in the configuration in use; null if there is none. */
    Netmap.@Nullable Member self() {
        Netmap current = netmap;
        return current == null ? null : current.member(node).orElse(null);
    }

    /** Returns the last configuration that was verified; null before the first. */
    @Nullable VerifiedNetmap verified() {
        return guard.have();
    }

    /** Returns how many configurations were refused since this process started. */
    long refused() {
        return guard.refused();
    }

    /** Returns how many watch streams were opened since this process started. */
    long streams() {
        return watch.opened();
    }

    /** Returns the number of the watch stream that is open now, counted from 1; 0 if none is open. */
    long stream() {
        return watch.stream();
    }

    /** @param listener runs when a watch stream was opened */
    void onStream(Runnable listener) {
        onStream = listener;
    }

    /** Whether this node shall have no tunnels until it is let in again. */
    boolean isQuarantined() {
        return quarantined != null;
    }

    /** Returns why this node shall have no tunnels; null if it shall have them. */
    @Nullable String quarantined() {
        return quarantined;
    }

    /** Returns why this node is no member any more; null while it is one. */
    @Nullable String removedBecause() {
        return removedBecause;
    }

    /** A step that takes a configuration in. */
    private interface Admission {
        Netmap admit() throws IOException;
    }

    /** Uses a configuration that was admitted, if this node is in it. */
    private void accept(Netmap offered) {
        if (offered.member(node).isEmpty()) {
            return;
        }
        netmap = offered;
        if (waiting) {
            LOGGER.log(Level.INFO, "this node was approved");
            waiting = false;
        }
        quarantined = null;
        client.setManagers(offered.managerApis());
        client.setWithin(offered.managerOverlayApis());
        news.run();
    }

    private final class Ears implements Watch.Listener {
        @Override
        public String query() {
            return guard.query(isQuarantined() || waiting);
        }

        @Override
        public void opened() {
            onStream.run();
        }

        @Override
        public boolean netmap(SignedNetmap signed) {
            return hear(() -> guard.admit(signed));
        }

        @Override
        public boolean delta(String line) {
            return hear(() -> guard.admitDelta(line)) && !guard.needsFull();
        }

        /** Whether this manager's stream is of use to this node. */
        private boolean hear(Admission admission) {
            try {
                accept(admission.admit());
                return true;
            } catch (NetmapGapException e) {
                LOGGER.log(Level.INFO, "asking for the whole configuration: {0}", e.getMessage());
            } catch (CryptoException e) {
                LOGGER.log(Level.WARNING, "refused a configuration and keep the one I have: {0}", e.getMessage());
                client.demoteStreamManager();
            } catch (IOException e) {
                LOGGER.log(Level.ERROR, e.getMessage());
            }
            return false;
        }

        @Override
        public void pending(String message) {
            if (!waiting) {
                LOGGER.log(Level.WARNING, "{0}; this agent goes on by itself once that is done", message);
                waiting = true;
            }
        }

        @Override
        public boolean gone(String slug, String message, StateVersion asOf) {
            if (asOf.isBefore(guard.seen())) {
                LOGGER.log(
                        Level.INFO,
                        "a manager at {0} does not know this node, which has seen {1}: {2}",
                        asOf,
                        guard.seen(),
                        message);
                return false;
            }
            if (slug.equals(ProblemType.NODE_REMOVED.slug())) {
                removedBecause = message;
                news.run();
            } else if (slug.equals(ProblemType.NODE_QUARANTINED.slug()) && !isQuarantined()) {
                LOGGER.log(Level.WARNING, "this node is quarantined, its interfaces go down: {0}", message);
                quarantined = message;
                news.run();
            } else if (slug.equals(ProblemType.CERTIFICATE_EXPIRED.slug())) {
                renewal.expired();
            }
            return slug.equals(ProblemType.NODE_QUARANTINED.slug());
        }
    }
}
