package io.wgfabric.raft;

import io.wgfabric.core.crypto.NodeIdentity;
import io.wgfabric.core.log.RaftLogMetricsListener;
import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.ReplicatedLogException.Outcome;
import io.wgfabric.core.log.ReplicatedStateMachine;
import io.wgfabric.raft.consensus.RaftSettings;
import io.wgfabric.raft.net.TransportConfig;
import io.wgfabric.raft.node.RaftNode;
import io.wgfabric.raft.node.SnapshotPolicy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The built-in replication engine: a {@link ReplicatedLog} on this project's own Raft implementation, with mutual TLS
 * between members.
 *
 * <p>Start the first member with {@link Builder#bootstrap()}. Every other member starts as an empty learner: it
 * receives the log and snapshots from the leader, and {@link #addVoter} promotes it. On later starts a member recovers
 * from its data directory, and {@code bootstrap()} has no effect.
 *
 * <p>A voter that lost its data directory may restart empty under its old ID, without {@code bootstrap()}. It regains
 * its vote automatically if the other voters form a quorum; otherwise remove it and add it again.
 *
 * <p>Callbacks on the returned stages run on an internal thread and must not block.
 */
public final class RaftReplicatedLog implements ReplicatedLog {
    private final RaftNode node;
    private volatile RaftLogMetricsListener meter = RaftLogMetricsListener.NONE;

    private RaftReplicatedLog(RaftNode node) {
        this.node = node;
    }

    public static Builder builder() {
        return new Builder();
    }

    @Override
    public void start(ReplicatedStateMachine replica) {
        node.start(replica);
    }

    @Override
    public CompletionStage<byte[]> append(byte[] command, Duration timeout) {
        long startNanos = System.nanoTime();
        CompletableFuture<byte[]> result = node.append(command, timeout);
        var unused = result.thenRun(() -> meter.commandApplied(System.nanoTime() - startNanos));
        return result;
    }

    @Override
    public CompletionStage<Void> barrier(Duration timeout) {
        return node.barrier(timeout);
    }

    @Override
    public RaftMemberStatus status() {
        return node.status();
    }

    @Override
    public long rejectedMessageCount() {
        return node.rejectionCount();
    }

    @Override
    public void setMetricsListener(RaftLogMetricsListener newMeter) {
        meter = newMeter;
        node.setMeter(newMeter);
    }

    @Override
    public long snapshotBytes() {
        return node.snapshotBytes();
    }

    @Override
    public void onStatusChange(Runnable listener) {
        node.onStatusChange(listener);
    }

    @Override
    public CompletionStage<Void> addVoter(String memberId, Duration timeout) {
        return node.addVoter(memberId, timeout);
    }

    @Override
    public CompletionStage<Void> removeVoter(String memberId, Duration timeout) {
        return node.removeVoter(memberId, timeout);
    }

    @Override
    public void broadcast(byte[] datagram) {
        node.broadcast(datagram);
    }

    @Override
    public void onBroadcast(BiConsumer<String, byte[]> listener) {
        node.onBroadcast(listener);
    }

    @Override
    public CompletionStage<Void> snapshot() {
        return node.snapshot();
    }

    @Override
    public void close() {
        node.close();
    }

    /**
     * Builds a {@link RaftReplicatedLog}. Cluster name, member ID, bind address, directory and members are required.
     */
    public static final class Builder {
        private static final Pattern NAME_PATTERN = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");

        private @Nullable String cluster;
        private long epoch = 1;
        private @Nullable String self;
        private @Nullable InetSocketAddress bind;
        private @Nullable InetSocketAddress advertised;
        private @Nullable Path directory;
        private @Nullable Supplier<List<InetSocketAddress>> members;
        private @Nullable SSLContext tls;
        private Function<X509Certificate[], Optional<String>> memberIdExtractor = Builder::memberIdOf;
        private Predicate<String> memberFilter = node -> true;
        private Predicate<InetAddress> sourceFilter = address -> true;
        private boolean plaintext;
        private boolean bootstrap;
        private RaftSettings settings = RaftSettings.defaults();
        private long snapshotEntries = 20_000;
        private long snapshotBytes = 32L << 20;
        private long retainedEntries = 2_000;
        private int maxPending = 8192;

        private Builder() {}

        /**
         * Sets the cluster name: 1 to 64 letters, digits, dots, dashes or underscores. Members of different clusters do
         * not communicate, so a unique name, such as the random cluster ID, keeps separately bootstrapped clusters
         * apart.
         */
        public Builder cluster(String name) {
            cluster = checkName(name);
            return this;
        }

        /**
         * Sets the cluster's epoch, a number that increases with each restore from a backup. It is 1 by default, and
         * any disaster recovery increments it. Members in different epochs never connect, which fences off members that
         * a recovery left behind. The data directory is tied to the cluster name and member ID, not to the epoch.
         */
        public Builder epoch(long value) {
            if (value < 1) {
                throw new IllegalArgumentException("cluster epoch must be at least 1, but is " + value);
            }
            epoch = value;
            return this;
        }

        /** Sets this member's unique, permanent ID: 1 to 64 letters, digits, dots, dashes or underscores. */
        public Builder self(String id) {
            self = checkName(id);
            return this;
        }

        private static String checkName(String name) {
            if (!NAME_PATTERN.matcher(name).matches()) {
                throw new IllegalArgumentException(
                        "invalid name '" + name + "': must be 1 to 64 characters from A-Z a-z 0-9 . _ -");
            }
            return name;
        }

        /** Sets the TCP address and port to listen on. */
        public Builder bind(InetSocketAddress address) {
            bind = address;
            return this;
        }

        /**
         * Sets the address that other members connect to. Needed only if it differs from the bind address, as with NAT
         * or containers.
         */
        public Builder advertise(InetSocketAddress address) {
            advertised = address;
            return this;
        }

        /** Sets the Raft data directory. It is created if missing, and only one process can use it at a time. */
        public Builder directory(Path path) {
            directory = path;
            return this;
        }

        /** Sets the supplier of the members' current addresses. It is called repeatedly and must not block. */
        public Builder members(Supplier<List<InetSocketAddress>> supplier) {
            members = supplier;
            return this;
        }

        /**
         * Enables mutual TLS 1.3. The context's trust manager decides which certificates are trusted. A member may only
         * use the ID in its certificate: the node of its {@link NodeIdentity} or, if it has none, the subject's common
         * name.
         */
        public Builder tls(SSLContext context) {
            tls = context;
            return this;
        }

        /**
         * Enables mutual TLS 1.3 with a custom mapping from certificates to member IDs.
         *
         * @param extractor maps a certificate chain (leaf first) to the member that it currently identifies. Called ten
         *     times per second for each connection, so it must be fast; if it returns empty, the connection is closed.
         */
        public Builder tls(SSLContext context, Function<X509Certificate[], Optional<String>> extractor) {
            memberIdExtractor = extractor;
            return tls(context);
        }

        /**
         * Restricts the source addresses from which members may connect; by default all are allowed. Other connections
         * are closed before the TLS handshake.
         *
         * @param filter called on the event loop for each connection; must not block
         */
        public Builder allowedSources(Predicate<InetAddress> filter) {
            sourceFilter = filter;
            return this;
        }

        /**
         * Restricts which members may send messages to this one. By default, every member with a trusted certificate
         * may. The filter is called for every message, so it must be fast, and its result may change: a denied member
         * that is not a voter is disconnected within 100 ms, and its messages are dropped.
         */
        public Builder allowedMembers(Predicate<String> filter) {
            memberFilter = filter;
            return this;
        }

        private static Optional<String> memberIdOf(X509Certificate[] chain) {
            X509Certificate certificate = chain[0];
            return NodeIdentity.of(certificate)
                    .map(identity -> identity.node().text())
                    .or(() -> commonName(certificate));
        }

        private static Optional<String> commonName(X509Certificate certificate) {
            try {
                return new LdapName(certificate.getSubjectX500Principal().getName())
                        .getRdns().stream()
                                .filter(rdn -> rdn.getType().equalsIgnoreCase("CN"))
                                .map(rdn -> rdn.getValue().toString())
                                .findFirst();
            } catch (InvalidNameException e) {
                return Optional.empty();
            }
        }

        /** Disables TLS. Allowed only on the loopback address, for tests. */
        public Builder plaintext() {
            plaintext = true;
            return this;
        }

        /** Bootstraps a new cluster with this member as the only voter, if its data directory is empty. */
        public Builder bootstrap() {
            bootstrap = true;
            return this;
        }

        /**
         * Sets a fixed election timeout and heartbeat interval. A follower campaigns after one to two times
         * {@code election} without a leader; {@code election} must be at least three times {@code heartbeat}.
         *
         * <p>This is rarely needed. By default the timeout starts at 300 ms, adapts to round-trip times, heartbeat gaps
         * and failed elections up to 2.4 s, and decays again; time during which this process was paused does not count.
         * The default heartbeat interval is 60 ms, or 100 ms when idle. With fixed timing, pauses count too. Members
         * may use different timings.
         */
        public Builder timing(Duration election, Duration heartbeat) {
            settings = settings.withFixedTiming(election.toMillis(), heartbeat.toMillis());
            return this;
        }

        /**
         * Sets the thresholds for taking a snapshot. They count applied entries and bytes. A member may take a snapshot
         * up to 25% earlier, so that not all take one at once. The defaults are 20,000 entries, 32 MiB and 2,000
         * retained entries.
         *
         * @param retained the number of entries before the snapshot to keep in the log, so that a slightly lagging
         *     member needs no snapshot
         */
        public Builder snapshotEvery(long entries, long bytes, long retained) {
            snapshotEntries = entries;
            snapshotBytes = bytes;
            retainedEntries = retained;
            return this;
        }

        /** Sets the number of pending appends above which this member rejects new ones. The default is 8192. */
        public Builder maxPending(int commands) {
            maxPending = commands;
            return this;
        }

        /** Creates the log. No disk or network I/O happens until {@link ReplicatedLog#start}. */
        public RaftReplicatedLog build() {
            InetSocketAddress address = Objects.requireNonNull(bind, "bind");
            if (address.isUnresolved() || (advertised != null && advertised.isUnresolved())) {
                throw new ReplicatedLogException(
                        Outcome.NOT_APPLIED, "bind and advertised addresses must be resolved IP addresses");
            }
            if (address.getAddress().isAnyLocalAddress() && advertised == null) {
                throw new ReplicatedLogException(
                        Outcome.NOT_APPLIED, "an advertised address is required when binding to all interfaces");
            }
            if (tls == null && !(plaintext && address.getAddress().isLoopbackAddress())) {
                throw new ReplicatedLogException(
                        Outcome.NOT_APPLIED, "TLS is required; plaintext is allowed only on the loopback address");
            }
            TransportConfig transport = new TransportConfig(
                    address,
                    advertised,
                    Objects.requireNonNull(members, "members"),
                    tls,
                    memberIdExtractor,
                    sourceFilter);
            return new RaftReplicatedLog(new RaftNode(
                    Objects.requireNonNull(cluster, "cluster"),
                    epoch,
                    Objects.requireNonNull(self, "self"),
                    Objects.requireNonNull(directory, "directory"),
                    bootstrap,
                    transport,
                    settings,
                    new SnapshotPolicy(snapshotEntries, snapshotBytes, retainedEntries).staggeredFor(self),
                    maxPending,
                    memberFilter));
        }
    }
}
