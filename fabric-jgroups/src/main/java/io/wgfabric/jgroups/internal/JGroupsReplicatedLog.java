package io.wgfabric.jgroups.internal;

import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.core.internal.log.MemberAccess;
import io.wgfabric.core.internal.log.RaftLogMetricsListener;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.log.ReplicatedLogException;
import io.wgfabric.core.internal.log.ReplicatedLogException.Outcome;
import io.wgfabric.core.internal.log.ReplicatedStateMachine;
import io.wgfabric.jgroups.internal.membership.MemberId;
import io.wgfabric.jgroups.internal.raft.MemberConfig;
import io.wgfabric.jgroups.internal.raft.RaftMember;
import io.wgfabric.jgroups.internal.transport.MemberNetwork;
import io.wgfabric.jgroups.internal.transport.TransportConfig;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jgroups.protocols.raft.RAFT;
import org.jspecify.annotations.Nullable;

/**
 * The replicated log on jgroups-raft, whose {@code ELECTION2}, {@code RAFT} and {@code REDIRECT} protocols elect the
 * leader, replicate and commit. Members authenticate each other with their own certificates.
 *
 * <p>A cluster starts with one voter, whose directory {@link StoppedRaftLog#create} prepares. Every other member starts
 * with an empty directory, catches up as a learner, and is promoted by {@link #addVoter}. So does a voter that has lost
 * its directory: it keeps its name, but does not vote until it is added again.
 *
 * <pre>{@code
 * StoppedRaftLog.create(directory, "shop", "m1", null);
 * ReplicatedLog log = JGroupsReplicatedLog.builder(directory, "shop", "m1")
 *         .network(new TcpNetwork(bind, advertised, () -> otherMembers))
 *         .tls(this::newContext, identities)
 *         .build();
 * log.start(replica);
 * }</pre>
 *
 * <p>Thread-safe. Callbacks on the returned stages run on one internal thread, and must not block.
 */
public final class JGroupsReplicatedLog implements ReplicatedLog {
    private static final System.Logger LOG = System.getLogger(JGroupsReplicatedLog.class.getName());
    private static final String ENGINE = describeEngine();

    private final MemberConfig config;
    private final List<Runnable> statusListeners = new CopyOnWriteArrayList<>();
    private volatile BiConsumer<String, byte[]> broadcastListener = (sender, datagram) -> {};
    private volatile RaftLogMetricsListener metrics = RaftLogMetricsListener.NONE;
    private volatile @Nullable RaftMember member;
    private volatile boolean closed;

    private JGroupsReplicatedLog(MemberConfig config) {
        this.config = config;
    }

    /**
     * Returns a builder for one member. Both names consist of 1 to 64 letters, digits, dots, dashes or underscores.
     *
     * @param directory the member's data directory; created if missing. Only one process can use it at a time
     * @param cluster a name that no other cluster has, such as the random cluster ID
     * @param self the member's permanent name, which its certificate must prove
     * @throws IllegalArgumentException if a name is invalid
     */
    public static Builder builder(Path directory, String cluster, String self) {
        return new Builder(directory, MemberId.requireName(cluster), MemberId.requireName(self));
    }

    /** An application that repackages its dependencies may have dropped the file with the version. */
    private static String describeEngine() {
        var properties = new Properties();
        try (InputStream in =
                RAFT.class.getResourceAsStream("/META-INF/maven/org.jgroups/jgroups-raft/pom.properties")) {
            properties.load(Objects.requireNonNullElse(in, InputStream.nullInputStream()));
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, "Cannot read the version of jgroups-raft", e);
        }
        return ("jgroups-raft " + properties.getProperty("version", "")).strip();
    }

    @Override
    public String engine() {
        return ENGINE;
    }

    @Override
    public synchronized void start(ReplicatedStateMachine replica) {
        if (member != null || closed) {
            throw new IllegalStateException("the log can be started only once");
        }
        try {
            var created = new RaftMember(config, replica, new Dispatcher());
            member = created;
            created.start();
        } catch (Exception e) {
            close();
            throw new ReplicatedLogException(Outcome.NOT_APPLIED, "cannot start the Raft log: " + describe(e), e);
        }
    }

    /** Skips the exceptions without a message of their own in which JGroups wraps a failure. */
    private static String describe(Throwable failure) {
        Throwable cause = failure.getCause();
        boolean isWrapper = failure.getClass() == Exception.class || failure.getClass() == RuntimeException.class;
        return isWrapper && cause != null ? describe(cause) : String.valueOf(failure.getMessage());
    }

    @Override
    public CompletionStage<byte[]> append(byte[] command, Duration timeout) {
        if (command.length > MAX_COMMAND_BYTES) {
            return notApplied("command must be at most " + MAX_COMMAND_BYTES + " bytes");
        }
        RaftMember current = member;
        return current == null ? notApplied("the log is not running") : current.append(command.clone(), timeout);
    }

    @Override
    public CompletionStage<Void> barrier(Duration timeout) {
        return call(current -> current.barrier(timeout));
    }

    @Override
    public CompletionStage<Void> addVoter(String memberId, Duration timeout) {
        return call(current -> current.changeVoter(MemberId.requireName(memberId), true, timeout));
    }

    @Override
    public CompletionStage<Void> removeVoter(String memberId, Duration timeout) {
        return call(current -> current.changeVoter(MemberId.requireName(memberId), false, timeout));
    }

    @Override
    public CompletionStage<Void> snapshot() {
        return call(RaftMember::snapshot);
    }

    private CompletionStage<Void> call(Function<RaftMember, CompletableFuture<byte[]>> request) {
        RaftMember current = member;
        return current == null
                ? notApplied("the log is not running")
                : request.apply(current).thenAccept(result -> {});
    }

    private static <T> CompletionStage<T> notApplied(String message) {
        return CompletableFuture.failedFuture(new ReplicatedLogException(Outcome.NOT_APPLIED, message));
    }

    @Override
    public RaftMemberStatus status() {
        RaftMember current = member;
        if (current != null) {
            return current.status();
        }
        var role = closed ? RaftRole.HALTED : RaftRole.LEARNER;
        return new RaftMemberStatus(
                config.name(), role, null, 0, 0, 0, 0, Collections.emptySortedSet(), Set.of(config.name()));
    }

    @Override
    public void onStatusChange(Runnable listener) {
        statusListeners.add(listener);
    }

    @Override
    public void broadcast(byte[] datagram) {
        if (datagram.length > MAX_DATAGRAM_BYTES) {
            throw new IllegalArgumentException("datagram must be at most " + MAX_DATAGRAM_BYTES + " bytes");
        }
        RaftMember current = member;
        if (current != null) {
            current.broadcast(datagram);
        }
    }

    @Override
    public void onBroadcast(BiConsumer<String, byte[]> listener) {
        broadcastListener = listener;
    }

    @Override
    public long rejectedMessageCount() {
        RaftMember current = member;
        return current == null ? 0 : current.rejectedMessageCount();
    }

    @Override
    public void setMetricsListener(RaftLogMetricsListener listener) {
        metrics = listener;
    }

    @Override
    public long snapshotBytes() {
        RaftMember current = member;
        return current == null ? 0 : current.snapshotBytes();
    }

    @Override
    public synchronized void close() {
        closed = true;
        RaftMember current = member;
        if (current != null) {
            current.handOverLeadership();
            current.close();
        }
    }

    /** Returns the member of a started log, so that tests can inject faults. */
    RaftMember member() {
        return Objects.requireNonNull(member);
    }

    private final class Dispatcher implements RaftMember.Listeners {
        @Override
        public RaftLogMetricsListener metrics() {
            return metrics;
        }

        @Override
        public void onStatusChange() {
            statusListeners.forEach(this::run);
        }

        @Override
        public void onBroadcast(String sender, byte[] datagram) {
            run(() -> broadcastListener.accept(sender, datagram));
        }

        private void run(Runnable listener) {
            try {
                listener.run();
            } catch (RuntimeException e) {
                LOG.log(System.Logger.Level.WARNING, "A listener of the replicated log failed", e);
            }
        }
    }

    /** Configures a member. {@link #network} and {@link #tls} are required. Not thread-safe. */
    public static final class Builder {
        private static final long MAX_SNAPSHOT_INTERVAL_BYTES = 256 << 20;

        private final Path directory;
        private final String cluster;
        private final String self;
        private long epoch = 1;
        private @Nullable MemberNetwork network;
        private @Nullable Supplier<SSLContext> tls;
        private Function<X509Certificate[], Optional<String>> identities = chain -> Optional.empty();
        private Function<String, MemberAccess> memberAccess = name -> MemberAccess.ALLOWED;
        private Predicate<InetAddress> allowedSources = address -> true;
        private Duration electionTimeout = Duration.ofMillis(600);
        private long snapshotBytes = 8 << 20;

        private Builder(Path directory, String cluster, String self) {
            this.directory = directory;
            this.cluster = cluster;
            this.self = self;
        }

        /**
         * Sets the cluster's epoch, which each disaster recovery increments. Members in different epochs never connect,
         * which fences off those that a recovery left behind. Default: 1.
         */
        public Builder epoch(long value) {
            epoch = value;
            return this;
        }

        /** Sets how the members reach each other: over TCP, or through an application's JGroups channel. */
        public Builder network(MemberNetwork memberNetwork) {
            network = memberNetwork;
            return this;
        }

        /**
         * Sets the credentials for mutual TLS 1.3.
         *
         * @param context creates a new context for each connection, so that no session can be resumed. The context
         *     presents this member's certificate, and its trust manager decides who can complete a handshake
         * @param memberNames maps a certificate chain, leaf first, to the member that it currently identifies. It is
         *     called for every message, so it must be fast. If it returns empty, the connection is closed
         */
        public Builder tls(Supplier<SSLContext> context, Function<X509Certificate[], Optional<String>> memberNames) {
            tls = context;
            identities = memberNames;
            return this;
        }

        /**
         * Restricts what each member may do. The function is called for every message, and its result may change.
         * Default: all are allowed.
         */
        public Builder memberAccess(Function<String, MemberAccess> accessByName) {
            memberAccess = accessByName;
            return this;
        }

        /** Restricts the source addresses of TCP connections, before the TLS handshake. Default: all are allowed. */
        public Builder allowedSources(Predicate<InetAddress> filter) {
            allowedSources = filter;
            return this;
        }

        /**
         * Sets how long a member waits for a silent leader, and a leader for a silent majority. The timeout grows up to
         * fourfold while messages are delayed. Heartbeats are sent six times per timeout, or once per 1.5 timeouts
         * while there are no commands. Use the same value on all members. Default: 600 ms.
         *
         * @throws IllegalArgumentException if the timeout is shorter than 10 ms
         */
        public Builder electionTimeout(Duration timeout) {
            if (timeout.toMillis() < 10) {
                throw new IllegalArgumentException("the election timeout must be at least 10 ms, but is " + timeout);
            }
            electionTimeout = timeout;
            return this;
        }

        /**
         * Sets how many bytes of entries trigger a snapshot. Entries since the last snapshot are also kept in memory.
         * Default: 8 MiB.
         *
         * @throws IllegalArgumentException if the size is not between 1 byte and 256 MiB
         */
        public Builder snapshotEvery(long bytes) {
            if (bytes < 1 || bytes > MAX_SNAPSHOT_INTERVAL_BYTES) {
                throw new IllegalArgumentException(
                        "snapshotEvery must be from 1 to " + MAX_SNAPSHOT_INTERVAL_BYTES + " bytes, but is " + bytes);
            }
            snapshotBytes = bytes;
            return this;
        }

        /**
         * Returns a log that has not been started. It touches neither the disk nor the network before then.
         *
         * @throws IllegalStateException if the network or the TLS credentials are not set
         */
        public JGroupsReplicatedLog build() {
            if (network == null || tls == null) {
                throw new IllegalStateException("set the network and the TLS credentials before building the log");
            }
            var transport = new TransportConfig(cluster + "/" + epoch, network, tls, identities, allowedSources);
            return new JGroupsReplicatedLog(new MemberConfig(
                    directory, cluster, self, transport, memberAccess, electionTimeout, snapshotBytes));
        }
    }
}
