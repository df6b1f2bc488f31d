package io.wgfabric.jgroups;

import io.wgfabric.core.log.RaftLogMetricsListener;
import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.ReplicatedLogException.Outcome;
import io.wgfabric.core.log.ReplicatedStateMachine;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.jgroups.JChannel;
import org.jspecify.annotations.Nullable;

/**
 * A replicated log on jgroups-raft, with a fixed list of members. Its {@code ELECTION2}, {@code RAFT} and {@code
 * REDIRECT} protocols elect the leader, replicate and commit, on a {@code FORK} of a JGroups channel.
 *
 * <pre>{@code
 * ReplicatedLog log = JGroupsReplicatedLog.builder(directory, "a", List.of("a", "b", "c"))
 *         .onTcp(new InetSocketAddress(7800), addresses, secret)
 *         .build();
 * }</pre>
 *
 * <p>It differs from the built-in engine in these ways:
 *
 * <ul>
 *   <li>Members cannot be added or removed. To replace one, start it with the same ID and an empty directory while all
 *       others are running; it counts in elections again once it has caught up. Acknowledged commands can be lost
 *       otherwise: a majority of empty directories forms a new cluster, and an empty member follows even a leader that
 *       has been replaced.
 *   <li>A {@link #barrier} is a log entry, so a linearizable read costs a synced write.
 *   <li>{@link #close} does not transfer leadership; the other members elect a new leader.
 *   <li>Members trust each other to state their own IDs.
 * </ul>
 *
 * <p>On the module path, jgroups-raft needs these JVM options:
 *
 * <pre>
 * --add-opens org.jgroups.raft/org.jgroups.protocols.raft=org.jgroups
 * --add-opens org.jgroups.raft/org.jgroups.protocols.raft.election=org.jgroups
 * </pre>
 *
 * <p>Thread-safe.
 */
public final class JGroupsReplicatedLog implements ReplicatedLog {
    private static final System.Logger LOG = System.getLogger(JGroupsReplicatedLog.class.getName());

    private final Path directory;
    private final Membership membership;
    private final long snapshotEvery;
    private final Callable<MainChannel> channelSource;
    private final List<Runnable> statusListeners = new CopyOnWriteArrayList<>();

    private volatile BiConsumer<String, byte[]> broadcastListener = (sender, datagram) -> {};
    private volatile RaftLogMetricsListener metrics = RaftLogMetricsListener.NONE;
    private volatile @Nullable RaftMember member;
    private volatile boolean closed;

    private JGroupsReplicatedLog(
            Path directory, Membership membership, long snapshotEvery, Callable<MainChannel> channelSource) {
        this.directory = directory;
        this.membership = membership;
        this.snapshotEvery = snapshotEvery;
        this.channelSource = channelSource;
    }

    /**
     * Returns a builder for one member.
     *
     * @param directory this member's data directory; created if it does not exist
     * @param self this member's Raft ID
     * @param members the Raft IDs of all 1 to 9 members, in any order. An ID consists of up to 128 letters, digits and
     *     {@code ._:[]-}. The list must be the same on every member, and cannot change after the first start.
     */
    public static Builder builder(Path directory, String self, List<String> members) {
        return new Builder(directory, self, members);
    }

    /** Returns whether this engine has written to a directory. The member may be running or stopped. */
    public static boolean isDataDirectory(Path directory) {
        return Files.exists(directory.resolve(DurableLog.MEMBER_FILE));
    }

    /**
     * {@inheritDoc}
     *
     * @throws ReplicatedLogException also if the JGroups stack is unsafe; the message names each setting to change
     */
    @Override
    public synchronized void start(ReplicatedStateMachine replica) {
        if (member != null || closed) {
            throw new IllegalStateException("the log can be started only once");
        }
        MainChannel channel = null;
        try {
            channel = channelSource.call();
            var started = new RaftMember(directory, membership, snapshotEvery, channel, replica, new Dispatcher());
            member = started;
            started.start();
        } catch (Exception e) {
            close();
            if (channel != null) {
                channel.close();
            }
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            throw e instanceof ReplicatedLogException failure
                    ? failure
                    : new ReplicatedLogException(
                            Outcome.NOT_APPLIED,
                            "cannot start Raft member '" + membership.self() + "': " + e.getMessage(),
                            e);
        }
    }

    @Override
    public CompletionStage<byte[]> append(byte[] command, Duration timeout) {
        if (command.length > MAX_COMMAND_BYTES) {
            return notApplied("command must be at most " + MAX_COMMAND_BYTES + " bytes");
        }
        return propose(Proposal.Kind.COMMAND, command.clone(), timeout);
    }

    /** Appends an empty entry and waits until this member has applied it. A subsequent read is linearizable. */
    @Override
    public CompletionStage<Void> barrier(Duration timeout) {
        return propose(Proposal.Kind.NOOP, new byte[0], timeout).thenAccept(result -> {});
    }

    private CompletionStage<byte[]> propose(Proposal.Kind kind, byte[] command, Duration timeout) {
        RaftMember current = member;
        return current == null ? notApplied("the log is not running") : current.propose(kind, command, timeout);
    }

    @Override
    public RaftMemberStatus status() {
        RaftMember current = member;
        if (current != null) {
            return current.status();
        }
        String self = membership.self();
        RaftMemberStatus.Role role = closed ? RaftMemberStatus.Role.HALTED : RaftMemberStatus.Role.FOLLOWER;
        return new RaftMemberStatus(self, role, null, 0, 0, 0, membership.members(), Set.of(self));
    }

    @Override
    public void onStatusChange(Runnable listener) {
        statusListeners.add(listener);
    }

    /** Succeeds if the member is in the fixed member list, and fails with {@link Outcome#NOT_APPLIED} otherwise. */
    @Override
    public CompletionStage<Void> addVoter(String memberId, Duration timeout) {
        return requireUnchanged(membership.members().contains(memberId), "add", memberId);
    }

    /** Succeeds if the member is not in the fixed member list, and fails with {@link Outcome#NOT_APPLIED} otherwise. */
    @Override
    public CompletionStage<Void> removeVoter(String memberId, Duration timeout) {
        return requireUnchanged(!membership.members().contains(memberId), "remove", memberId);
    }

    private CompletionStage<Void> requireUnchanged(boolean unchanged, String verb, String memberId) {
        return unchanged
                ? CompletableFuture.completedFuture(null)
                : notApplied("cannot " + verb + " Raft member '" + memberId + "': the jgroups-raft engine has the fixed"
                        + " member list " + membership.members() + "; use the built-in engine to change membership");
    }

    @Override
    public void broadcast(byte[] datagram) {
        if (datagram.length > MAX_DATAGRAM_BYTES) {
            throw new IllegalArgumentException("datagram must be at most " + MAX_DATAGRAM_BYTES + " bytes");
        }
        RaftMember current = member;
        if (current != null) {
            current.broadcast(datagram.clone());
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
    public CompletionStage<Void> snapshot() {
        RaftMember current = member;
        return current == null ? notApplied("the log is not running") : current.snapshot();
    }

    /** Stops this member and unlocks its directory. An application's channel stays connected. Idempotent. */
    @Override
    public synchronized void close() {
        closed = true;
        RaftMember current = member;
        if (current != null) {
            current.close();
        }
    }

    /** Returns the main channel of a started log, so that tests can inject faults. */
    JChannel channel() {
        return Objects.requireNonNull(member).channel();
    }

    private static <T> CompletionStage<T> notApplied(String message) {
        return CompletableFuture.failedFuture(new ReplicatedLogException(Outcome.NOT_APPLIED, message));
    }

    private final class Dispatcher implements RaftMember.Listeners {
        @Override
        public RaftLogMetricsListener metrics() {
            return metrics;
        }

        @Override
        public void statusChanged() {
            statusListeners.forEach(this::run);
        }

        @Override
        public void broadcastReceived(String sender, byte[] datagram) {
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

    /** Configures a member. Call exactly one of {@link #onTcp}, {@link #onChannel} and {@link #onStack}. */
    public static final class Builder {
        private static final int MIN_SECRET_LENGTH = 32;
        private static final long MAX_SNAPSHOT_INTERVAL_BYTES = 256 << 20;

        private final Path directory;
        private final String self;
        private final List<String> members;
        private String clusterName = "wgfabric";
        private long snapshotEvery = 8 << 20;
        private boolean trustTransport;
        /** Runs in {@link #build} and returns the part that runs in {@link JGroupsReplicatedLog#start}. */
        private @Nullable BiFunction<Membership, Boolean, Callable<MainChannel>> transport;

        private Builder(Path directory, String self, List<String> members) {
            this.directory = directory;
            this.self = self;
            this.members = List.copyOf(members);
        }

        /** Sets the cluster name, which has the syntax of a Raft ID and cannot change. Default: {@code wgfabric}. */
        public Builder clusterName(String name) {
            clusterName = name;
            return this;
        }

        /**
         * Connects the members over TCP with mutual TLS 1.3, on one port.
         *
         * @param bind the local address to listen on
         * @param addresses the address of every member by Raft ID. Unresolved names of other members are looked up
         *     repeatedly; this member's name must resolve at startup.
         * @param secret at least 32 random characters, the same on every member. The TLS key is derived from it, and
         *     anyone who can reach the port can test guesses offline, so do not use a passphrase.
         * @throws IllegalArgumentException if the secret is too short or the addresses do not match the members
         */
        public Builder onTcp(InetSocketAddress bind, Map<String, InetSocketAddress> addresses, String secret) {
            if (secret.length() < MIN_SECRET_LENGTH) {
                throw new IllegalArgumentException("the secret must have at least " + MIN_SECRET_LENGTH
                        + " characters; generate one with 'openssl rand -base64 32'");
            }
            Map<String, InetSocketAddress> copy = Map.copyOf(addresses);
            if (!copy.keySet().equals(Set.copyOf(members))) {
                throw new IllegalArgumentException(
                        "addresses must have exactly the keys " + members + ", but has " + addresses.keySet());
            }
            return transport((membership, trusted) ->
                    () -> MainChannel.owned(TcpStack.create(membership, bind, copy, secret), membership));
        }

        /**
         * Shares the application's channel, whose own receiver and messages are unaffected. {@link #build} adds {@code
         * FORK} if it is missing and puts the Raft ID into the channel's address, so connect the channel after that
         * call; the log waits for it. Close the log before the channel, or the log halts.
         *
         * <p>The stack needs {@code raft.NO_DUPES}, {@code pbcast.GMS}, {@code UNICAST3}, {@code MERGE3}, {@code
         * FD_ALL3} and a {@linkplain #trustTransport secure transport}. It must not have diagnostics or other Raft
         * protocols. Its timeouts and its bundler determine how long an unreachable member can delay the others.
         */
        public Builder onChannel(JChannel channel) {
            return transport((membership, trusted) -> {
                MainChannel borrowed = MainChannel.borrowed(channel, membership);
                return () -> {
                    new StackValidator(membership, trusted).validate(channel);
                    return borrowed;
                };
            });
        }

        /**
         * Creates a channel from an XML stack, with the requirements of {@link #onChannel}. The stack may list {@code
         * raft.ELECTION2}, {@code raft.RAFT} and {@code raft.REDIRECT}. Their attributes must agree with this builder
         * and be safe; the engine replaces the protocols with its subclasses.
         *
         * @param xml a class path resource or a file name
         */
        public Builder onStack(String xml) {
            return transport((membership, trusted) -> () -> MainChannel.fromXml(xml, membership, trusted));
        }

        private Builder transport(BiFunction<Membership, Boolean, Callable<MainChannel>> newTransport) {
            if (transport != null) {
                throw new IllegalStateException("call only one of onTcp, onChannel and onStack");
            }
            transport = newTransport;
            return this;
        }

        /**
         * Accepts an application's stack that does not use {@code TCP} with mutual TLS or {@code SHARED_LOOPBACK}.
         * Anyone who can send messages on the channel controls the cluster, so call this only if members are
         * authenticated and traffic is encrypted in another way, such as {@code AUTH} with {@code ASYM_ENCRYPT}, or a
         * VPN.
         */
        public Builder trustTransport() {
            trustTransport = true;
            return this;
        }

        /**
         * Sets how many bytes of entries trigger a snapshot, from 1 byte to 256 MiB. Entries since the last snapshot
         * are also kept in memory. Default: 8 MiB.
         */
        public Builder snapshotEvery(long bytes) {
            if (bytes < 1 || bytes > MAX_SNAPSHOT_INTERVAL_BYTES) {
                throw new IllegalArgumentException(
                        "snapshotEvery must be from 1 to " + MAX_SNAPSHOT_INTERVAL_BYTES + " bytes, but is " + bytes);
            }
            snapshotEvery = bytes;
            return this;
        }

        /**
         * Returns a log that has not been started.
         *
         * @throws IllegalArgumentException if a name or the member list is invalid, or the channel is already connected
         * @throws IllegalStateException if no transport was chosen
         */
        public JGroupsReplicatedLog build() {
            if (transport == null) {
                throw new IllegalStateException("call one of onTcp, onChannel and onStack");
            }
            var membership = new Membership(clusterName, self, members);
            return new JGroupsReplicatedLog(
                    directory, membership, snapshotEvery, transport.apply(membership, trustTransport));
        }
    }
}
