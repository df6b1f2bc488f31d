package io.wgfabric.manager.internal.rest;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.RemovedNode;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.internal.state.SigningKeyVersions;
import io.wgfabric.core.internal.command.Fabric;
import io.wgfabric.manager.internal.rest.routing.AccessRequirement;
import io.wgfabric.manager.internal.rest.watch.FairConnectionLimiter;
import io.wgfabric.manager.internal.rest.watch.IdleNodeUpdateScheduler;
import io.wgfabric.manager.internal.rest.watch.NetmapStream;
import io.wgfabric.manager.internal.rest.watch.NetmapStreamKeepalive;
import io.wgfabric.manager.internal.rest.watch.NetmapUpdate;
import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.netmap.HubAndSpokeNetmapFactory;
import io.wgfabric.protocol.internal.netmap.PublishedNetmap;
import io.wgfabric.protocol.internal.wire.KeepaliveMode;
import io.wgfabric.protocol.internal.wire.ProbeMessages.ProbeInstruction;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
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
 * it signed and encoded once, and hands it to every stream; other threads encrypt and send it. A slow client therefore
 * never blocks the state machine or other clients.
 */
public final class NetmapUpdateSender implements AutoCloseable {
    /** Time after which a client that stops reading is dropped. It gets the latest state when it reconnects. */
    static final Duration STALL_TIMEOUT = Duration.ofSeconds(10);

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
    static final int MAX_STREAMS_PER_NODE = 4;

    private static final Logger LOGGER = System.getLogger(NetmapUpdateSender.class.getName());

    /**
     * The message that tells a node why it lost access to the cluster. It ends the watch stream and carries the state
     * version. A node that knows a newer version ignores it.
     */
    private record NodeExcludedMessage(String excluded, long epoch, Revision revision) {}

    private final RestApiDependencies context;
    private final Set<NetmapStream> streams = ConcurrentHashMap.newKeySet();

    /** The watch streams of nodes that await approval to join. No netmap reflects changes to their status. */
    private final Set<NetmapStream> pendingStreams = ConcurrentHashMap.newKeySet();

    private final FairConnectionLimiter<NetmapStream> limiter;
    private final ScheduledExecutorService publisher;
    private final ExecutorService writers;
    private final AtomicBoolean publishing = new AtomicBoolean();
    private final Fabric.Subscription subscription;
    private final long stallNanos;

    // The next seven fields are confined to the publisher thread.
    private final IdleNodeUpdateScheduler idleNodes = new IdleNodeUpdateScheduler();
    private @Nullable Future<?> deferredBroadcast;
    private @Nullable NetmapUpdate latest;
    private @Nullable NetmapUpdate lastBroadcast;
    private long publishedNanos = System.nanoTime() - MIN_BATCH_DELAY.toNanos();
    private boolean idleBatching;
    private long leaderSeenNanos = System.nanoTime();

    private volatile @Nullable String unavailableReason;

    NetmapUpdateSender(RestApiDependencies context, Duration stallTimeout, int maxStreams) {
        this.context = context;
        limiter = new FairConnectionLimiter<>(maxStreams, MAX_STREAMS_PER_NODE, false);
        stallNanos = stallTimeout.toNanos();
        // Initialize before any change occurs; otherwise clients that already have this netmap would need a full one.
        latest = context.netmaps()
                .at(context.fabric().view())
                .map(NetmapUpdate::new)
                .orElse(null);
        publisher = Executors.newSingleThreadScheduledExecutor(task -> daemon(task, "fabric-publish"));
        int threads = Math.max(2, Math.min(4, Runtime.getRuntime().availableProcessors()));
        writers = Executors.newFixedThreadPool(threads, task -> daemon(task, "fabric-watch"));
        subscription = context.fabric().watch(view -> onStateChange());
        var unused = publisher.scheduleWithFixedDelay(this::tick, 500, 500, TimeUnit.MILLISECONDS);
    }

    private static Thread daemon(Runnable task, String name) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    int size() {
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

    Timing timing() {
        return context.presence().timing();
    }

    ExecutorService writers() {
        return writers;
    }

    boolean hasRoom(NodeId node) {
        return limiter.hasRoom(node.text());
    }

    /**
     * Asks to {@linkplain NetmapStreamKeepalive probe} a node's streams. Returns whether the probes can replace further
     * heartbeats.
     */
    boolean requestProbes(NodeId node, KeepaliveMode mode) {
        boolean alive = false;
        for (NetmapStream stream : limiter.ownedBy(node.text())) {
            alive |= stream.prober().renewLease(mode, System.nanoTime());
        }
        return alive;
    }

    /** Sends a probe instruction on the node's streams to this manager, if it has any. */
    void sendProbe(NodeId node, ProbeInstruction instruction) {
        sendEvent(node, Map.of("probe", instruction));
    }

    /** Asks a node to register with its relays again, if it has a stream to this manager. */
    void requestRelayRefresh(NodeId node) {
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
        FabricStateView view = context.fabric().view();
        NetmapUpdate current = latestAt(view, stream.position().version());
        if (current != null) {
            send(view, stream, current);
        }
        stream.start();
        if (idleBatching) {
            schedulePublish();
        }
    }

    /** Returns the latest netmap update, or null if none exists. It is cached until the netmap changes. */
    private @Nullable NetmapUpdate latestAt(FabricStateView view, StateVersion seen) {
        PublishedNetmap published = context.netmaps().at(view, seen).orElse(null);
        NetmapUpdate cached = latest;
        if (published != null && (cached == null || cached.published() != published)) {
            latest = new NetmapUpdate(published);
        }
        return latest;
    }

    /**
     * Returns the netmap update to send to one node. Each spoke in a hub-and-spoke topology gets its own. All other
     * nodes get {@code shared}.
     */
    private NetmapUpdate updateFor(FabricStateView view, NetmapStream stream, NetmapUpdate shared) {
        if (!HubAndSpokeNetmapFactory.isSpoke(view, stream.node())) {
            return shared;
        }
        PublishedNetmap published = context.netmaps()
                .at(view, stream.node(), stream.position().version())
                .orElseThrow();
        NetmapUpdate last = stream.lastUpdate();
        return last != null && last.published() == published ? last : new NetmapUpdate(published);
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
        NetmapUpdate current = latestAt(view, latestClientVersion(view));
        if (current == null) {
            return;
        }
        // The same instance means that nothing visible to nodes has changed, including membership.
        if (current == lastBroadcast) {
            pendingStreams.forEach(stream -> send(view, stream, current));
        } else {
            broadcast(view, current);
        }
    }

    /** Sends an update to all nodes, except the idle ones for which it can wait. */
    private void broadcast(FabricStateView view, NetmapUpdate update) {
        lastBroadcast = update;
        long now = System.nanoTime();
        IdleNodeUpdateScheduler.Deferral deferral =
                idleNodes.defer(update.published(), now).orElse(null);
        for (NetmapStream stream : streams) {
            if (deferral == null || !isIdle(view, stream.node()) || !canWait(stream, deferral)) {
                send(view, stream, update);
            }
        }
        if (deferredBroadcast != null) {
            deferredBroadcast.cancel(false);
        }
        deferredBroadcast = deferral == null
                ? null
                : publisher.schedule(
                        () -> onPublisher(this::publishDeferred), deferral.untilNanos() - now, TimeUnit.NANOSECONDS);
    }

    private void publishDeferred() {
        FabricStateView view = context.fabric().view();
        NetmapUpdate current = latestAt(view, latestClientVersion(view));
        if (current != null) {
            broadcast(view, current);
        }
    }

    /** A node cannot wait if its netmap is unknown here, because it came from a manager that was ahead of this one. */
    private static boolean canWait(NetmapStream stream, IdleNodeUpdateScheduler.Deferral deferral) {
        NetmapUpdate last = stream.lastUpdate();
        return last != null
                && !last.published().stateVersion().isBefore(stream.position().version())
                && deferral.appliesTo(stream.node(), last.published());
    }

    /** Returns whether a node has no traffic. Managers, hubs, routers and spokes never count as idle. */
    private boolean isIdle(FabricStateView view, NodeId node) {
        return !HubAndSpokeNetmapFactory.isSpoke(view, node)
                && view.node(node).filter(NetmapUpdateSender::isActivePlainPeer).isPresent()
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
    void sendDeferred(NodeId node) {
        onPublisher(() -> {
            FabricStateView view = context.fabric().view();
            for (NetmapStream stream : limiter.ownedBy(node.text())) {
                NetmapUpdate current = latestAt(view, stream.position().version());
                if (current != null) {
                    send(view, stream, current);
                }
            }
        });
    }

    /**
     * Returns the newest netmap version that any connected node has. Spokes are excluded. The version may come from
     * another manager. Versions ahead of this manager are ignored.
     */
    private StateVersion latestClientVersion(FabricStateView view) {
        StateVersion stateVersion = view.stateVersion();
        StateVersion latestSeen = StateVersion.NONE;
        for (NetmapStream stream : streams) {
            StateVersion seen = stream.position().version();
            boolean isSpoke = HubAndSpokeNetmapFactory.isSpoke(view, stream.node());
            if (!isSpoke && latestSeen.isBefore(seen) && !stateVersion.isBefore(seen)) {
                latestSeen = seen;
            }
        }
        return latestSeen;
    }

    private void send(FabricStateView view, NetmapStream stream, NetmapUpdate update) {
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
        if (node.isPresent() && node.get().isActive()) {
            stream.publish(updateFor(view, stream, update));
        } else {
            String reason = node.map(n -> "quarantined: " + n.status().cause())
                    .orElseGet(() -> "removed: "
                            + view.removedNode(stream.node())
                                    .map(RemovedNode::cause)
                                    .orElse("no longer a cluster member"));
            stream.finish(
                    encode(new NodeExcludedMessage(reason, view.stateVersion().epoch(), view.revision())));
        }
    }

    /** Pings idle clients and drops stalled ones. Drops all clients if this manager has halted or has no leader. */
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
                    stream.keepAlive(nanos, age -> context.presence().confirmAlive(stream.node(), age));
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
        return now - leaderSeenNanos >= LEADERLESS_TIMEOUT.toNanos()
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
        streams.forEach(stream -> stream.drop("manager is shutting down"));
        writers.shutdownNow();
    }
}
