package io.wgfabric.raft.net;

import io.netty.channel.Channel;
import io.netty.channel.ConnectTimeoutException;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.wgfabric.raft.net.RaftMemberAddressResolver.DialTarget;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Maintains one connection to every reachable Raft member. Each known address is dialed until its member is connected,
 * and an unresponsive connection is closed and redialed. A single non-blocking event loop serves all connections, so a
 * dead member cannot delay a live one.
 */
public final class RaftConnectionManager implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(RaftConnectionManager.class.getName());

    private static final long TICK_MILLIS = 200;

    /** How late a tick may be before the delay counts as a pause of this process. */
    private static final long MAX_TICK_DELAY_MILLIS = 100;

    private static final long RESOLVE_INTERVAL_MILLIS = 1000;
    private static final long HANDSHAKE_TIMEOUT_MILLIS = 3000;
    /** The maximum number of inbound connections awaiting a handshake. Any more evict the oldest. */
    private static final int MAX_PENDING_HANDSHAKES = 32;

    /** Receives frames and connectivity changes. Called on the event loop, so it must not block. */
    public interface Listener {
        /** Called with the payload of each Raft frame. */
        void onFrame(String from, byte[] payload);

        /**
         * Called when a member connects or disconnects. Also called when a member announces its bootstrap ID, the
         * random ID of its cluster.
         */
        void onConnectivityChange();
    }

    private final TransportConfig config;
    private final RaftMemberAuthorizer authorizer;
    private final LongSupplier keepaliveTimeout;
    private final Listener listener;
    private final RaftMemberAddressResolver resolver;
    private final NettyTransport transport;
    private final ScheduledExecutorService resolverExecutor;
    private final Map<String, RaftMemberConnection> established = new ConcurrentHashMap<>();
    private final Set<RaftMemberConnection> pendingHandshakes = new LinkedHashSet<>();
    private volatile RaftMemberHandshake localHandshake;
    private final CompletableFuture<@Nullable Void> initialDiscovery = new CompletableFuture<>();
    private volatile boolean closed;
    private long lastTick;
    private long nextDialCheckAt = Long.MIN_VALUE;

    /** Creates a connection manager. It disconnects a member after {@code keepaliveTimeout} ms without a reply. */
    public RaftConnectionManager(
            TransportConfig config,
            RaftMemberHandshake handshake,
            RaftMemberAuthorizer authorizer,
            LongSupplier keepaliveTimeout,
            Listener listener) {
        this.config = config;
        this.localHandshake = handshake;
        this.authorizer = authorizer;
        this.keepaliveTimeout = keepaliveTimeout;
        this.listener = listener;
        this.resolver = new RaftMemberAddressResolver(config.members());
        this.transport = new NettyTransport(config, handshake.member(), this::onOpened);
        this.resolverExecutor = Executors.newSingleThreadScheduledExecutor(
                new DefaultThreadFactory("fabric-resolver-" + handshake.member(), true));
    }

    public void start() throws IOException {
        transport.listen();
        var unused = resolverExecutor.scheduleWithFixedDelay(
                resolver::refresh, 0, RESOLVE_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        lastTick = now();
        transport.schedulePeriodic(TICK_MILLIS, this::safeTick);
    }

    private RaftMemberConnection onOpened(Channel channel, @Nullable DialTarget dialTarget) {
        RaftMemberConnection connection = new RaftMemberConnection(this, channel, dialTarget, now());
        pendingHandshakes.add(connection);
        channel.closeFuture().addListener(future -> onClosed(connection));
        if (dialTarget == null
                && channel.remoteAddress() instanceof InetSocketAddress remote
                && !config.sourceFilter().test(remote.getAddress())) {
            authorizer.recordRejection(remote.getHostString(), "source address is not allowed");
            connection.abort();
        }
        evictExcessHandshake();
        return connection;
    }

    /**
     * Enforces the limit on inbound connections that await a handshake. Above the limit, closes the oldest one from the
     * host that has the most.
     */
    private void evictExcessHandshake() {
        Map<String, List<RaftMemberConnection>> byHost = pendingHandshakes.stream()
                .filter(pending -> pending.dialTarget() == null)
                .collect(Collectors.groupingBy(RaftMemberConnection::host, LinkedHashMap::new, Collectors.toList()));
        if (byHost.values().stream().mapToInt(List::size).sum() > MAX_PENDING_HANDSHAKES) {
            byHost.values().stream()
                    .max(Comparator.comparingInt(List::size))
                    .ifPresent(largest -> largest.get(0).abort());
        }
    }

    long now() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    private void safeTick() {
        try {
            tick();
        } catch (RuntimeException e) {
            // An uncaught exception would cancel the timer.
            LOG.log(Level.ERROR, "Raft member " + self() + " failed to check its connections", e);
        }
    }

    private void tick() {
        long now = now();
        long pauseMillis = now - lastTick - TICK_MILLIS - MAX_TICK_DELAY_MILLIS;
        lastTick = now;
        long timeoutMillis = keepaliveTimeout.getAsLong();
        for (RaftMemberConnection connection : established.values()) {
            if (pauseMillis > 0) {
                connection.excludePause(pauseMillis);
            }
            if (isAuthorized(connection) && !hasBootstrapIdMismatch(connection.handshake())) {
                connection.tick(now, timeoutMillis);
            } else {
                connection.abort();
            }
        }
        for (RaftMemberConnection pending : List.copyOf(pendingHandshakes)) {
            if (now - pending.createdAt() > HANDSHAKE_TIMEOUT_MILLIS) {
                pending.abort();
            }
        }
        if (!initialDiscovery.isDone() && resolver.allMatch(target -> target.responded || isConnected(target))) {
            initialDiscovery.complete(null);
        }
        if (now >= nextDialCheckAt) {
            dialMissingMembers(now);
        }
    }

    /** While all members are connected, checks only as often as their addresses are refreshed. */
    private void dialMissingMembers(long now) {
        nextDialCheckAt = established.isEmpty() ? now : now + RESOLVE_INTERVAL_MILLIS;
        for (DialTarget target : resolver.targets()) {
            if (!isConnected(target)) {
                nextDialCheckAt = now;
                if (!target.dialing && now >= target.nextDialAt) {
                    dial(target);
                }
            }
        }
    }

    /** Returns whether the member at this address is connected or is the local member. */
    private boolean isConnected(DialTarget target) {
        String member = target.member;
        return member != null
                ? isConnected(member)
                : localHandshake.listensOn(target.address) || hasConnectionTo(target.address);
    }

    private boolean isConnected(String member) {
        return member.equals(self()) || established.containsKey(member);
    }

    private boolean hasConnectionTo(InetSocketAddress address) {
        return established.values().stream()
                .map(RaftMemberConnection::handshake)
                .anyMatch(remote -> remote != null && remote.listensOn(address));
    }

    private void dial(DialTarget target) {
        target.dialing = true;
        transport.dial(target).addListener(future -> {
            if (!future.isSuccess()) {
                // Channel creation itself may have failed, in which case this does not run on the event loop.
                transport.execute(() -> {
                    target.responded |= !(future.cause() instanceof ConnectTimeoutException);
                    target.onDialFailed(now());
                });
            }
        });
    }

    RaftMemberHandshake localHandshake() {
        return localHandshake;
    }

    private Optional<String> authenticatedMember(RaftMemberConnection connection) {
        X509Certificate[] chain = connection.peerCertificates();
        return chain == null ? Optional.empty() : config.memberIdExtractor().apply(chain);
    }

    /** Returns whether the peer's certificate identifies a member that may replicate. Rechecked on every tick. */
    boolean isAuthorized(RaftMemberConnection connection) {
        if (config.tls() == null) {
            return true;
        }
        Optional<String> memberId;
        try {
            memberId = authenticatedMember(connection);
            if (memberId.filter(authorizer::mayReplicate).isPresent()) {
                return true;
            }
        } catch (RuntimeException e) {
            LOG.log(
                    Level.WARNING,
                    "Raft member " + self()
                            + " rejected a connection because the authorization check threw an exception",
                    e);
            return false;
        }
        authorizer.recordRejection(
                memberId.orElse("unidentified peer"), "not a cluster member, or removed from the cluster");
        return false;
    }

    /** Accepts or rejects a connection after its handshake. Of two duplicates, both ends keep the same one. */
    void onHandshake(RaftMemberConnection connection, RaftMemberHandshake remote) {
        RaftMemberHandshake local = localHandshake;
        String member = remote.member();
        DialTarget target = connection.dialTarget();
        if (!remote.group().equals(local.group())) {
            LOG.log(
                    Level.DEBUG,
                    "Rejecting {0}: it belongs to a different Raft group ({1}); either it is in another cluster,"
                            + " or one side missed a disaster recovery or restore",
                    connection,
                    remote.group());
            connection.closeGracefully();
        } else if (config.tls() != null && !authenticatedMember(connection).equals(Optional.of(member))) {
            authorizer.recordRejection(
                    authenticatedMember(connection).orElse(""),
                    "claimed member ID " + member + " does not match its certificate");
            connection.abort();
        } else if (member.equals(local.member())) {
            if (remote.incarnation() != local.incarnation()) {
                authorizer.recordRejection(
                        member, "another process is running with the same member ID; stop one of them");
            } else if (target != null) {
                target.onConnected(member);
            }
            connection.closeGracefully();
        } else if (hasBootstrapIdMismatch(remote)) {
            connection.closeGracefully();
        } else {
            register(connection, remote, target);
        }
    }

    private boolean hasBootstrapIdMismatch(@Nullable RaftMemberHandshake remote) {
        long localId = localHandshake.bootstrapId();
        if (remote == null || localId == 0 || remote.bootstrapId() == 0 || localId == remote.bootstrapId()) {
            return false;
        }
        authorizer.recordRejection(
                remote.member(),
                "it belongs to a separately bootstrapped cluster with the same name; stop"
                        + " the member that was bootstrapped by mistake (usually the newer one), empty"
                        + " its data directory and restart it while the others are running");
        return true;
    }

    void onHandshakeUpdate() {
        listener.onConnectivityChange();
    }

    private void register(RaftMemberConnection connection, RaftMemberHandshake remote, @Nullable DialTarget target) {
        String member = remote.member();
        if (target != null) {
            target.onConnected(member);
        }
        RaftMemberConnection existing = established.get(member);
        if (existing != null && !replaces(connection, remote, existing)) {
            connection.closeGracefully();
            return;
        }
        pendingHandshakes.remove(connection);
        established.put(member, connection);
        if (existing != null) {
            existing.closeGracefully();
        }
        byte[] addresses = encodeAddresses();
        established.values().forEach(peer -> peer.send(FrameType.ADDRESSES, addresses));
        listener.onConnectivityChange();
    }

    /**
     * Returns whether a new connection should replace the existing one to the same member.
     * It does if that member restarted, if the same side dialed both, or if the lower member ID dialed the new one.
     */
    private boolean replaces(
            RaftMemberConnection connection, RaftMemberHandshake remote, RaftMemberConnection existing) {
        RaftMemberHandshake existingHandshake = existing.handshake();
        boolean outbound = connection.dialTarget() != null;
        boolean sameDirection = outbound == (existing.dialTarget() != null);
        boolean dialedByLowerId = outbound == localHandshake.member().compareTo(remote.member()) < 0;
        return existingHandshake == null
                || existingHandshake.incarnation() != remote.incarnation()
                || sameDirection
                || dialedByLowerId;
    }

    private byte[] encodeAddresses() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            for (RaftMemberConnection connection : established.values()) {
                RaftMemberHandshake handshake = connection.handshake();
                if (handshake != null) {
                    out.writeUTF(handshake.member());
                    out.writeUTF(handshake.host());
                    out.writeInt(handshake.port());
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e); // cannot happen with an in-memory stream
        }
        return bytes.toByteArray();
    }

    private void handleAddresses(byte[] payload) throws IOException {
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(payload))) {
            while (in.available() > 0) {
                String member = in.readUTF();
                InetAddress host = NetUtil.createInetAddressFromIpAddressString(in.readUTF());
                int port = in.readInt();
                boolean validPort = port > 0 && port <= 0xffff;
                if (host != null && validPort && !member.equals(self()) && authorizer.mayReplicate(member)) {
                    resolver.addGossiped(member, new InetSocketAddress(host, port));
                    nextDialCheckAt = Long.MIN_VALUE;
                }
            }
        }
    }

    void onFrame(RaftMemberConnection connection, String member, FrameType type, byte[] payload) throws IOException {
        if (established.get(member) != connection) {
            return; // a duplicate connection that is being closed
        }
        if (type == FrameType.ADDRESSES) {
            handleAddresses(payload);
        } else if (type == FrameType.RAFT) {
            listener.onFrame(member, payload);
        }
    }

    void onKeepaliveTimeout(RaftMemberConnection connection) {
        LOG.log(Level.INFO, "Member {0}: connection to {1} timed out; reconnecting", self(), connection);
    }

    void onError(RaftMemberConnection connection, Throwable cause) {
        LOG.log(Level.DEBUG, "Member {0}: connection to {1} failed: {2}", self(), connection, cause.toString());
    }

    private String self() {
        return localHandshake.member();
    }

    void onClosed(RaftMemberConnection connection) {
        nextDialCheckAt = Long.MIN_VALUE;
        pendingHandshakes.remove(connection);
        DialTarget target = connection.dialTarget();
        RaftMemberHandshake remote = connection.handshake();
        boolean wasEstablished = remote != null && established.remove(remote.member(), connection);
        if (target != null && connection.wasOpen()) {
            if (wasEstablished || (remote != null && isConnected(remote.member()))) {
                target.onClosed(now());
            } else {
                target.onDialFailed(now());
            }
        }
        if (wasEstablished && !closed) {
            listener.onConnectivityChange();
        }
    }

    /** Sends a Raft frame from any thread without blocking. Returns false if the member is unreachable. */
    public boolean send(String member, byte[] payload) {
        RaftMemberConnection connection = established.get(member);
        return connection != null && connection.send(FrameType.RAFT, payload);
    }

    /** Returns the random ID that the cluster was given at bootstrap. It is 0 until this member learns it. */
    public long bootstrapId() {
        return localHandshake.bootstrapId();
    }

    /** Sets the ID generated when the cluster was bootstrapped. Sends it to connected members. No-op if already set. */
    public synchronized void setBootstrapId(long bootstrapId) {
        if (localHandshake.bootstrapId() == 0 && bootstrapId != 0) {
            localHandshake = localHandshake.withBootstrapId(bootstrapId);
            byte[] encoded = localHandshake.encode();
            established.values().forEach(peer -> peer.send(FrameType.HANDSHAKE, encoded));
        }
    }

    public @Nullable RaftMemberHandshake handshakeOf(String member) {
        RaftMemberConnection connection = established.get(member);
        return connection == null ? null : connection.handshake();
    }

    /** Waits until every known address has answered or refused a connection. Gives up after {@code millis}. */
    public void awaitInitialDiscovery(long millis) {
        initialDiscovery.completeOnTimeout(null, millis, TimeUnit.MILLISECONDS).join();
    }

    /** Returns the IDs of the connected members, including the local one. */
    public Set<String> connected() {
        Set<String> members = new TreeSet<>(established.keySet());
        members.add(self());
        return Collections.unmodifiableSet(members);
    }

    @Override
    public void close() {
        closed = true;
        resolverExecutor.shutdownNow();
        transport.close();
    }
}
