package io.wgfabric.manager.server;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.raft.RaftReplicatedLog;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/** Opens a manager's replicated log. */
public interface ReplicatedLogFactory {
    /**
     * The system property that sets the number of applied entries between snapshots (default 20,000). A tenth of that
     * number is retained in the log. Low values increase disk I/O, but let tests trigger snapshots early.
     */
    String SNAPSHOT_ENTRIES_PROPERTY = "fabric.snapshot.entries";

    /** The log size in bytes that triggers a snapshot, equal to the default of {@link RaftReplicatedLog}. */
    long SNAPSHOT_BYTES = 32L << 20;

    int HEARTBEATS_PER_TIMEOUT = 5;

    /**
     * The configuration of a manager's replicated log.
     *
     * @param epoch the cluster epoch; managers in other epochs are not connected
     * @param managers the known replication addresses of the other managers
     * @param tls presents this manager's certificate and accepts only managers
     * @param identities maps a certificate chain to the manager that it currently identifies
     * @param memberFilter tests whether the current state allows the manager with this ID to connect
     * @param sourceFilter tests whether managers may connect from an address
     */
    record LogConfig(
            ClusterId cluster,
            long epoch,
            NodeId self,
            InetSocketAddress bind,
            InetSocketAddress advertised,
            Path directory,
            boolean bootstrap,
            Supplier<List<InetSocketAddress>> managers,
            SSLContext tls,
            Function<X509Certificate[], Optional<String>> identities,
            Predicate<String> memberFilter,
            Predicate<InetAddress> sourceFilter) {}

    /** Opens a log without starting it. */
    ReplicatedLog open(LogConfig config);

    /** Opens a log of the built-in Raft engine. */
    static ReplicatedLog builtIn(LogConfig config) {
        return build(builder(config), config);
    }

    /**
     * Returns a factory for the built-in Raft engine. The log uses a fixed election timeout.
     *
     * @param electionTimeout the minimum time without a heartbeat before a follower starts an election; it waits up to
     *     twice as long. A leader sends five heartbeats in this time
     */
    static ReplicatedLogFactory builtIn(Duration electionTimeout) {
        return config -> build(
                builder(config).timing(electionTimeout, electionTimeout.dividedBy(HEARTBEATS_PER_TIMEOUT)), config);
    }

    private static RaftReplicatedLog.Builder builder(LogConfig config) {
        return RaftReplicatedLog.builder()
                .cluster(config.cluster().text())
                .epoch(config.epoch())
                .self(config.self().text())
                .bind(config.bind())
                .advertise(config.advertised())
                .directory(config.directory())
                .members(config.managers())
                .tls(config.tls(), config.identities())
                .allowedMembers(config.memberFilter())
                .allowedSources(config.sourceFilter());
    }

    private static ReplicatedLog build(RaftReplicatedLog.Builder builder, LogConfig config) {
        Integer entries = Integer.getInteger(SNAPSHOT_ENTRIES_PROPERTY);
        if (entries != null) {
            builder.snapshotEvery(entries, SNAPSHOT_BYTES, entries / 10);
        }
        return (config.bootstrap() ? builder.bootstrap() : builder).build();
    }
}
