package io.wgfabric.jgroups.stack;

import io.wgfabric.jgroups.net.RaftConnectionManager;
import io.wgfabric.jgroups.raft.VoterConfiguration;
import io.wgfabric.jgroups.wal.WriteAheadLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.Executor;

/** Bootstraps a new cluster and maintains its random ID, which tells apart clusters that have the same name. */
record ClusterBootstrapper(String self, RaftConnectionManager connections, RaftStorage storage, Executor diskExecutor) {
    private static final System.Logger LOG = System.getLogger(ClusterBootstrapper.class.getName());

    /** How long a bootstrapping member waits for responses from members that may already have a cluster. */
    private static final long BOOTSTRAP_DISCOVERY_MILLIS = 3000;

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
                    "Member {0} is joining the existing cluster instead of bootstrapping a new one",
                    self);
        }
    }

    /** Generates the cluster's random ID if there is none and this member, as the only voter, created the cluster. */
    void assignBootstrapId(WriteAheadLog wal, VoterConfiguration configuration) throws IOException {
        if (wal.bootstrapId() == 0 && configuration.equals(VoterConfiguration.of(List.of(self)))) {
            long bootstrapId = new SecureRandom().nextLong() | 1;
            wal.saveBootstrapId(bootstrapId);
            connections.setBootstrapId(bootstrapId);
        }
    }

    /** Copies the cluster's random ID from a connected member if it is unknown, and persists it in the background. */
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
