package io.wgfabric.raft.node;

import io.wgfabric.raft.consensus.VoterConfiguration;
import io.wgfabric.raft.net.RaftConnectionManager;
import io.wgfabric.raft.wal.WriteAheadLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Bootstraps a new Raft cluster. It also maintains the cluster's random ID, which distinguishes clusters that have the
 * same name.
 */
final class ClusterBootstrapper {
    private static final System.Logger LOG = System.getLogger(ClusterBootstrapper.class.getName());

    /** How long a member looks for an existing cluster before bootstrapping a new one. */
    private static final long BOOTSTRAP_DISCOVERY_MILLIS = 3000;

    private final String self;
    private final RaftConnectionManager connections;
    private final RaftStorage storage;
    private final Executor diskExecutor;

    ClusterBootstrapper(String self, RaftConnectionManager connections, RaftStorage storage, Executor diskExecutor) {
        this.self = self;
        this.connections = connections;
        this.storage = storage;
        this.diskExecutor = diskExecutor;
    }

    /**
     * Bootstraps a new cluster unless another member already has one. In that case this member has lost its data or was
     * bootstrapped by mistake, and a second cluster with the same name would split it from the first.
     */
    void bootstrapIfNoCluster(WriteAheadLog wal) throws IOException {
        connections.awaitInitialDiscovery(BOOTSTRAP_DISCOVERY_MILLIS);
        if (connections.bootstrapId() == 0) {
            wal.bootstrap(self);
        } else {
            LOG.log(
                    Level.WARNING,
                    "Raft member {0} is joining the existing cluster instead of bootstrapping a new one",
                    self);
        }
    }

    /** Assigns a random ID to a new cluster. Does nothing unless this member is the only voter and has no stored ID. */
    void assignBootstrapId(WriteAheadLog wal, VoterConfiguration configuration) throws IOException {
        if (wal.bootstrapId() == 0 && configuration.equals(VoterConfiguration.of(List.of(self)))) {
            long bootstrapId = new SecureRandom().nextLong() | 1;
            wal.saveBootstrapId(bootstrapId);
            connections.setBootstrapId(bootstrapId);
        }
    }

    /**
     * Learns the cluster's random ID from a connected member. Saves the ID asynchronously. Does nothing if the ID is
     * already known.
     */
    void adoptBootstrapId() {
        if (connections.bootstrapId() == 0) {
            connections.connected().stream()
                    .map(connections::handshakeOf)
                    .filter(handshake -> handshake != null && handshake.bootstrapId() != 0)
                    .findFirst()
                    .ifPresent(handshake -> {
                        connections.setBootstrapId(handshake.bootstrapId());
                        diskExecutor.execute(this::persistBootstrapId);
                    });
        }
    }

    private void persistBootstrapId() {
        WriteAheadLog wal = storage.current();
        try {
            if (wal != null && wal.bootstrapId() == 0) {
                wal.saveBootstrapId(connections.bootstrapId());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
