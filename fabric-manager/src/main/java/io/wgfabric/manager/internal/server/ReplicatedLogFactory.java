package io.wgfabric.manager.internal.server;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.core.internal.log.MemberAccess;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.jgroups.internal.JGroupsReplicatedLog;
import io.wgfabric.jgroups.internal.transport.ChannelNetwork;
import io.wgfabric.jgroups.internal.transport.TcpNetwork;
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
import org.jgroups.JChannel;

/** Opens a manager's replicated log. */
public interface ReplicatedLogFactory {
    /**
     * The system property that sets the size of the log entries between two snapshots, in bytes (default 8 MiB). Low
     * values increase disk I/O, but let tests trigger snapshots early.
     */
    String SNAPSHOT_BYTES_PROPERTY = "fabric.snapshot.bytes";

    /**
     * The configuration of a manager's replicated log.
     *
     * @param epoch the cluster epoch; managers in other epochs are not connected
     * @param managers the known replication addresses of the other managers
     * @param tls creates a context that presents this manager's certificate and accepts only managers
     * @param identities maps a certificate chain to the manager that it currently identifies
     * @param memberAccess tells what the current state allows the manager with this ID to do
     * @param sourceFilter tests whether managers may connect from an address
     */
    record LogConfig(
            ClusterId cluster,
            long epoch,
            NodeId self,
            InetSocketAddress bind,
            InetSocketAddress advertised,
            Path directory,
            Supplier<List<InetSocketAddress>> managers,
            Supplier<SSLContext> tls,
            Function<X509Certificate[], Optional<String>> identities,
            Function<String, MemberAccess> memberAccess,
            Predicate<InetAddress> sourceFilter) {}

    /** Opens a log without starting it. */
    ReplicatedLog open(LogConfig config);

    /** Returns whether the log listens on the manager's replication port, which must then be free. */
    default boolean usesReplicationPort() {
        return true;
    }

    /** Returns why the application's channel cannot carry messages now and what to do about it, if that is so. */
    default Optional<String> channelProblem() {
        return Optional.empty();
    }

    /** Opens a log that replicates over TCP. */
    static ReplicatedLog overTcp(LogConfig config) {
        return builder(config).build();
    }

    /** Returns a factory for logs with another {@linkplain JGroupsReplicatedLog.Builder#electionTimeout timeout}. */
    static ReplicatedLogFactory overTcp(Duration electionTimeout) {
        return config -> builder(config).electionTimeout(electionTimeout).build();
    }

    /**
     * Returns a factory for logs that replicate through an application's channel.
     *
     * @throws IllegalArgumentException if the channel is unsuitable; see {@link ChannelNetwork#of}
     */
    static ReplicatedLogFactory onChannel(JChannel channel) {
        ChannelNetwork network = ChannelNetwork.of(channel);
        return new ReplicatedLogFactory() {
            @Override
            public ReplicatedLog open(LogConfig config) {
                return builder(config).network(network).build();
            }

            @Override
            public boolean usesReplicationPort() {
                return false;
            }

            @Override
            public Optional<String> channelProblem() {
                return network.problem();
            }
        };
    }

    private static JGroupsReplicatedLog.Builder builder(LogConfig config) {
        JGroupsReplicatedLog.Builder builder = JGroupsReplicatedLog.builder(
                        config.directory(),
                        config.cluster().text(),
                        config.self().text())
                .epoch(config.epoch())
                .network(new TcpNetwork(config.bind(), config.advertised(), config.managers()))
                .tls(config.tls(), config.identities())
                .memberAccess(config.memberAccess())
                .allowedSources(config.sourceFilter());
        Long snapshotBytes = Long.getLong(SNAPSHOT_BYTES_PROPERTY);
        return snapshotBytes == null ? builder : builder.snapshotEvery(snapshotBytes);
    }
}
