package io.wgfabric.manager.internal.configs;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.RemovedNode;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.internal.state.SigningKeyVersions;
import io.wgfabric.core.internal.command.StateReplica;
import io.wgfabric.core.internal.configs.NetmapPublisher;
import io.wgfabric.manager.internal.context.RestApiDependencies;
import io.wgfabric.manager.internal.rest.routing.AccessRequirement;
import io.wgfabric.manager.internal.rest.routing.UserMessages;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.netmap.NetmapFactory.Audience;
import io.wgfabric.protocol.internal.wire.Lease;
import io.wgfabric.protocol.internal.wire.ProbeMessages.ProbeInstruction;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Sends netmap updates to all nodes that have an open update stream to this manager. One thread detects a change, has
 * it signed and encoded once per audience, and hands it to the streams; other threads encrypt and send it. A slow client therefore
 * never blocks the state machine or other clients.
 */
public final class NetmapUpdateSender implements AutoCloseable {
    /** Time after which a client that stops reading is dropped. It gets the latest state when it reconnects. */
    public static final Duration STALL_TIMEOUT = Duration.ofSeconds(10);

    /** How long this manager keeps watch streams open without a Raft leader. Closing them makes agents fail over. */
    static final Duration LEADERLESS_TIMEOUT = Duration.ofSeconds(5);

    /** The minimum time between two netmap updates, during which changes are batched. */
    public static final Duration MIN_BATCH_DELAY = Duration.ofMillis(20);

    /** The maximum batching delay for netmap updates. It applies while any node is connected. */
    private static final Duration MAX_BATCH_DELAY = Duration.ofMillis(500);

    /**
     * The batching delay for netmap updates when no agent is connected. Updates are still signed, because many agents
     * may connect at once and deltas are smaller than a full netmap.
     */
    public static final Duration IDLE_BATCH_DELAY = Duration.ofSeconds(5);

    /**
     * The maximum number of netmap updates that this manager sends per second. It applies across all streams during
     * continuous change. Without it, a burst of joins would overload this manager and the joining nodes by sending
     * every join to every node individually.
     */
    private static final int MAX_UPDATES_PER_SECOND = 2_000;

    /** The maximum number of watch streams per node. Allows for old streams that are not yet known to be dead. */
    public static final int MAX_STREAMS_PER_NODE = 4;

    private static final Logger LOGGER = System.getLogger(NetmapUpdateSender.class.getName());

    /**
     * The message that tells a node why it lost access to the cluster. It ends the watch stream and carries the state
     * version. A node that knows a newer version ignores it.
     */
    private record NodeExcludedMessage(String excluded, long epoch, Revision revision) {}

    private final RestApiDependencies context;
    private final Set<NetmapStream> streams = ConcurrentHashMap.newKeySet();

    /** The watch streams whose nodes have been notified that they await approval. */
    private final Set<NetmapStream> pendingStreams = ConcurrentHashMap.newKeySet();

    private final FairConnectionLimiter<NetmapStream> limiter;
    private final ScheduledExecutorService publisher;

    /** Has its own thread, so that a large update does not delay the checks of the streams. */
    private final ScheduledExecutorService keepalives = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("fabric-keepalive").factory());

    private final ExecutorService writers;
    private final AtomicBoolean publishing = new AtomicBoolean();
    private final StateReplica.Subscription subscription;
    private final long stallNanos;
    private final Duration keepaliveInterval;

    /** What the nodes of one audience have been sent. */
    private static final class Channel {
        final IdleNodeUpdateScheduler idleNodes = new IdleNodeUpdateScheduler();
        NetmapUpdate latest;

        Channel(NetmapUpdate latest) {
            this.latest = latest;
            // The first netmap never waits, and later ones are compared with it.
            var unused = idleNodes.defer(latest.published(), System.nanoTime());
        }
    }

    // The next four fields are confined to the publisher thread.
    private final Map<Audience, Channel> channels = new HashMap<>();
    private @Nullable Future<?> deferredBroadcast;
    private long publishedNanos = System.nanoTime() - MIN_BATCH_DELAY.toNanos();
    private boolean idleBatching;

    /** Confined to the keepalive thread. */
    private long leaderSeenNanos = System.nanoTime();

    private volatile @Nullable String unavailableReason;

    public NetmapUpdateSender(
            RestApiDependencies context, Duration stallTimeout, Duration keepaliveInterval, int maxStreams) {
        this.keepaliveInterval = keepaliveInterval;
        this.context = context;
        limiter = new FairConnectionLimiter<>(maxStreams, MAX_STREAMS_PER_NODE, false);
        stallNanos = stallTimeout.toNanos();
        // Initialize before any change occurs; otherwise clients that already have this netmap would need a full one.
        context.netmaps().refresh(context.fabric().view());
        publisher = Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().daemon().name("fabric-publish").factory());
        int threads = Math.max(2, Math.min(4, Runtime.getRuntime().availableProcessors()));
        writers = Executors.newFixedThreadPool(
                threads, Thread.ofPlatform().daemon().name("fabric-stream").factory());
        subscription = context.fabric().watch(view -> onStateChange());
        var unused = keepalives.scheduleWithFixedDelay(this::tick, 1, 1, TimeUnit.SECONDS);
    }

    public int size() {
        return limiter.size();
    }

    @Nullable String unavailableReason() {
        return unavailableReason;
    }

    /** Returns the version number of the CA that issued a verified certificate. It is 1 until the first CA rotation. */
    int caGenerationOf(X509Certificate certificate) {
        SigningKeyVersions cas = context.fabric().view().signingKeyGenerations(SigningKeyType.CA);
        return cas.newest() == 1 ? 1 : context.keyring().trustBundle().generationOf(certificate);
    }

    ExecutorService writers() {
        return writers;
    }

    boolean hasRoom(NodeId node) {
        return limiter.hasRoom(node.text());
    }

    /** Sends a probe instruction on the node's streams to this manager, if it has any. */
    public void sendProbe(NodeId node, ProbeInstruction instruction) {
        sendEvent(node, Map.of("probe", instruction));
    }

    /** Asks a node to register with its relays again, if it has a stream to this manager. */
    public void requestRelayRefresh(NodeId node) {
        sendEvent(node, Map.of("refreshRelays", true));
    }

    private void sendEvent(NodeId node, Map<String, Object> event) {
        onPublisher(() -> limiter.ownedBy(node.text()).forEach(stream -> stream.offer(encode(event))));
    }

    /** Starts serving a stream, beginning with the current netmap. */
    void add(NetmapStream stream) {
        NetmapStream evicted = limiter.add(stream.node().text(), stream);
        streams.add(stream);
        if (evicted != null) {
            evicted.drop("too many watch streams are open; this one was evicted to make room for a new one");
        }
        // If the client disconnected before the stream was added, its removal has already run and must be repeated.
        if (stream.isEnded()) {
            remove(stream);
            return;
        }
        if (publisher.isShutdown()) {
            stream.drop("manager is shutting down");
        }
        onPublisher(() -> sendInitial(stream));
    }

    void remove(NetmapStream stream) {
        streams.remove(stream);
        pendingStreams.remove(stream);
        limiter.remove(stream.node().text(), stream);
    }

    /** Sends the current netmap to a newly opened stream. A broadcast would multiply traffic in a reconnect storm. */
    private void sendInitial(NetmapStream stream) {
        send(context.fabric().view(), stream);
        stream.start();
        if (idleBatching) {
            schedulePublish();
        }
    }

    private void onStateChange() {
        if (publishing.compareAndSet(false, true)) {
            onPublisher(this::schedulePublish);
        }
    }

    private void schedulePublish() {
        int streamCount = limiter.size();
        idleBatching = streamCount == 0;
        long delayNanos = batchDelay(streamCount).toNanos() - (System.nanoTime() - publishedNanos);
        if (delayNanos <= 0) {
            publish();
            return;
        }
        var unused = publisher.schedule(() -> onPublisher(this::publish), delayNanos, TimeUnit.NANOSECONDS);
    }

    /** Returns the batching delay for netmap updates. It depends on the number of open update streams. */
    public static Duration batchDelay(int streamCount) {
        if (streamCount == 0) {
            return IDLE_BATCH_DELAY;
        }
        Duration scaled = Duration.ofSeconds(streamCount).dividedBy(MAX_UPDATES_PER_SECOND);
        Duration capped = scaled.compareTo(MAX_BATCH_DELAY) < 0 ? scaled : MAX_BATCH_DELAY;
        return capped.compareTo(MIN_BATCH_DELAY) < 0 ? MIN_BATCH_DELAY : capped;
    }

    private void onPublisher(Runnable task) {
        try {
            publisher.execute(() -> {
                try {
                    task.run();
                } catch (RuntimeException e) {
                    LOGGER.log(Level.WARNING, "Failed to publish a netmap update", e);
                }
            });
        } catch (RejectedExecutionException e) {
            LOGGER.log(Level.DEBUG, "Not publishing a netmap update: shutting down");
        }
    }

    private void publish() {
        publishing.set(false);
        idleBatching = false;
        publishedNanos = System.nanoTime();
        FabricStateView view = context.fabric().view();
        if (streams.isEmpty()) {
            context.netmaps().refresh(view);
        }
        Map<NetmapUpdate, List<NetmapStream>> outdated = new LinkedHashMap<>();
        Set<Audience> audiences = new HashSet<>();
        for (NetmapStream stream : streams) {
            NetmapUpdate update = updateFor(view, stream);
            if (update == null) {
                sendExclusion(view, stream);
                continue;
            }
            audiences.add(update.audience());
            if (update != stream.lastUpdate()) {
                outdated.computeIfAbsent(update, key -> new ArrayList<>()).add(stream);
            }
        }
        channels.keySet().retainAll(audiences);
        long delayNanos = Long.MAX_VALUE;
        for (var entry : outdated.entrySet()) {
            delayNanos = Math.min(delayNanos, broadcast(view, entry.getKey(), entry.getValue()));
        }
        if (deferredBroadcast != null) {
            deferredBroadcast.cancel(false);
        }
        deferredBroadcast = delayNanos == Long.MAX_VALUE
                ? null
                : publisher.schedule(this::onStateChange, delayNanos, TimeUnit.NANOSECONDS);
    }

    /**
     * Sends an update to its receivers, except the idle ones for which it can wait. Returns the nanoseconds until it is
     * due for those, or {@link Long#MAX_VALUE} if it cannot wait.
     */
    private long broadcast(FabricStateView view, NetmapUpdate update, List<NetmapStream> receivers) {
        long now = System.nanoTime();
        IdleNodeUpdateScheduler.Deferral deferral = Objects.requireNonNull(channels.get(update.audience()))
                .idleNodes
                .defer(update.published(), now)
                .orElse(null);
        for (NetmapStream stream : receivers) {
            if (deferral == null || !isIdle(view, stream.node()) || !canWait(stream, deferral)) {
                stream.publish(update);
            }
        }
        return deferral == null ? Long.MAX_VALUE : deferral.untilNanos() - now;
    }

    /** Returns the latest update for a stream, or null unless its node is active. It is cached until the netmap changes. */
    private @Nullable NetmapUpdate updateFor(FabricStateView view, NetmapStream stream) {
        NetmapPublisher.Publication current = context.netmaps()
                .publication(view, stream.node(), stream.position().version())
                .orElse(null);
        if (current == null) {
            return null;
        }
        pendingStreams.remove(stream);
        var update = new NetmapUpdate(current.audience(), current.netmap());
        Channel channel = channels.computeIfAbsent(current.audience(), key -> new Channel(update));
        if (channel.latest.published() != update.published()) {
            channel.latest = update;
        }
        return channel.latest;
    }

    /** A spoke cannot wait. Nor can a node whose netmap is unknown here, because it came from a manager that was ahead. */
    private static boolean canWait(NetmapStream stream, IdleNodeUpdateScheduler.Deferral deferral) {
        NetmapUpdate last = stream.lastUpdate();
        return last != null
                && !last.published().stateVersion().isBefore(stream.position().version())
                && last.published().netmap().spoke() == null
                && deferral.appliesTo(stream.node(), last.published());
    }

    /** Returns whether a node has no traffic. Managers, hubs and routers never count as idle. */
    private boolean isIdle(FabricStateView view, NodeId node) {
        return view.node(node).filter(NetmapUpdateSender::isActivePlainPeer).isPresent()
                && context.presence()
                        .last(node)
                        .filter(last -> last.heartbeat().hasOnlyIdleTunnels())
                        .isPresent();
    }

    private static boolean isActivePlainPeer(Node node) {
        return node.isActive()
                && node.role() == NodeRole.PEER
                && !Boolean.TRUE.equals(node.routing().hub())
                && node.routing().approved().isEmpty();
    }

    /** Sends a node any update that waits for it, because a peer that it may not know yet is contacting it. */
    public void sendDeferred(NodeId node) {
        onPublisher(() -> limiter.ownedBy(node.text())
                .forEach(stream -> send(context.fabric().view(), stream)));
    }

    private void send(FabricStateView view, NetmapStream stream) {
        NetmapUpdate update = updateFor(view, stream);
        if (update == null) {
            sendExclusion(view, stream);
        } else {
            stream.publish(update);
        }
    }

    /** Sends a node the reason why it gets no netmap. If the view is too old to show one, the next change follows at once. */
    private void sendExclusion(FabricStateView view, NetmapStream stream) {
        Optional<Node> node = view.node(stream.node());
        if (node.isPresent() && node.get().isPending()) {
            if (pendingStreams.add(stream)) {
                stream.retract();
                stream.offer(encode(Map.of("pending", AccessRequirement.pendingMessage(node.get()))));
            }
            // If the stream ended in the meantime, its removal has already run and must be repeated.
            if (stream.isEnded()) {
                pendingStreams.remove(stream);
            }
            return;
        }
        pendingStreams.remove(stream);
        if (node.filter(Node::isActive).isEmpty()) {
            String reason = node.map(n -> n.state().text() + ": " + UserMessages.describeExclusion(n))
                    .or(() -> view.removedNode(stream.node())
                            .map(removed -> (removed.hasTimedOut() ? "timed-out: " : "removed: ") + removed.cause()))
                    .orElse("removed: " + RemovedNode.UNKNOWN_CAUSE);
            stream.finish(
                    encode(new NodeExcludedMessage(reason, view.stateVersion().epoch(), view.revision())));
        }
    }

    /** Sends keepalives, and drops stalled ones. Drops all clients if this manager has halted or has no leader. */
    private void tick() {
        try {
            String reason = checkAvailability();
            unavailableReason = reason;
            if (reason != null) {
                streams.forEach(stream -> stream.drop(reason));
                return;
            }
            Instant now = context.clock().instant();
            long nanos = System.nanoTime();
            FabricStateView view = context.fabric().view();
            int oldestCaGeneration =
                    view.signingKeyGenerations(SigningKeyType.CA).oldest();

            for (NetmapStream stream : streams) {
                if (stream.isExpired(now)) {
                    stream.drop("client certificate of the watch stream has expired");
                } else if (stream.isFromRetiredCa(oldestCaGeneration)) {
                    stream.drop("client certificate of the watch stream was issued by a retired CA");
                } else if (stream.isStalled(stallNanos)) {
                    stream.drop("watch client has read nothing for " + stallNanos / 1_000_000_000 + " s");
                } else {
                    stream.keepAlive(nanos, keepaliveInterval);
                }
            }
        } catch (RuntimeException e) {
            LOGGER.log(Level.WARNING, "Failed to check whether the agents are still connected", e);
        }
    }

    private @Nullable String checkAvailability() {
        if (context.fabric().haltCause() != null) {
            return "this manager stopped applying cluster updates after a fatal error; try another manager";
        }
        if (!context.fabric().isConsistent()) {
            return "this manager's state conflicts with another manager's; try another manager";
        }
        long now = System.nanoTime();
        if (context.fabric().log().status().leader() != null) {
            leaderSeenNanos = now;
        }
        // Thousands of agents that reconnect would delay the election further.
        Duration slack =
                Lease.forCluster(context.fabric().view().nodes().size()).slack();
        return now - leaderSeenNanos >= LEADERLESS_TIMEOUT.plus(slack).toNanos()
                ? "this manager knows of no Raft leader; try another manager"
                : null;
    }

    private static byte[] encode(Object message) {
        return (Json.mapper().writeValueAsString(message) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        subscription.close();
        publisher.shutdownNow();
        keepalives.shutdownNow();
        streams.forEach(stream -> stream.drop("manager is shutting down"));
        writers.shutdownNow();
    }
}
