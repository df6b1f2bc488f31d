package io.wgfabric.manager.rest;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.RemovedNode;
import io.wgfabric.api.Revision;
import io.wgfabric.api.SigningKeyType;
import io.wgfabric.api.StateVersion;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.netmap.PublishedNetmap;
import io.wgfabric.core.netmap.SpokeNetmapFactory;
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
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Tells all watchers when the configuration changes. One thread notices a change, has it signed and encoded once, and
 * drops the same announcement into every watcher's slot; other threads encrypt and send. So no client, however slow,
 * holds up the state or another client.
 */
final class WatchHub implements AutoCloseable {
    /** The silence after which a stream gets a ping, so that both ends know that it lives. */
    static final Duration PING = Duration.ofSeconds(2);

    /** The time after which a client that reads nothing is dropped; it comes back and gets the newest state. */
    static final Duration STALL = Duration.ofSeconds(10);

    /**
     * The time without a leader after which a manager drops its clients: it hears of no change, so they shall ask
     * another.
     */
    static final Duration LEADERLESS = Duration.ofSeconds(5);

    /**
     * The time for which changes are gathered after one that was told at once; it is longer if many clients listen, or
     * none.
     */
    static final Duration TOGETHER = Duration.ofMillis(20);

    /** The longest time for which changes are gathered while clients listen. */
    private static final Duration LONGEST_TOGETHER = Duration.ofMillis(500);

    /**
     * The time for which changes are gathered while no client listens. They are signed all the same: a thousand clients
     * may come at once, and the deltas from what they have are shorter than a full configuration.
     */
    static final Duration UNHEARD = Duration.ofSeconds(5);

    /**
     * The most announcements per second, over all streams together, while change follows change. Without this limit a
     * thousand joins would keep this manager, and those who want to join, busy with telling every node of every other
     * one by one.
     */
    private static final int TOLD_PER_SECOND = 2_000;

    /** The most streams of one node: the one that it reads, and earlier ones that are not known to be dead yet. */
    static final int STREAMS_OF_NODE = 4;

    private static final Logger LOGGER = System.getLogger(WatchHub.class.getName());

    /**
     * A stream's last line.
     *
     * @param gone why its node is told no more
     * @param epoch the epoch of the state that says so
     * @param revision the revision of that state; a node that knows a newer one ignores the line
     */
    private record Gone(String gone, long epoch, Revision revision) {}

    private final Core core;
    private final Set<Watcher> watchers = ConcurrentHashMap.newKeySet();

    /** The watchers whose nodes wait for approval; no configuration tells what becomes of them. */
    private final Set<Watcher> waiting = ConcurrentHashMap.newKeySet();

    private final Crowd<Watcher> places;
    private final ScheduledExecutorService publisher;
    private final ExecutorService writers;
    private final AtomicBoolean publishing = new AtomicBoolean();
    private final Fabric.Subscription subscription;
    private final long stallNanos;

    /** The newest configuration. Only the publisher's thread uses this field and the next two. */
    private @Nullable Announcement newest;

    /** The configuration that all watchers were told of last. */
    private @Nullable Announcement announced;

    private long publishedNanos = System.nanoTime() - TOGETHER.toNanos();

    /** Whether changes are being gathered for {@link #UNHEARD}. Only the publisher's thread uses it. */
    private boolean unheard;

    /** The time when a leader was last known. Only the publisher's thread uses it. */
    private long ledNanos = System.nanoTime();

    private volatile @Nullable String unfit;

    /** @param limit the most streams at the same time */
    WatchHub(Core core, Duration stall, int limit) {
        this.core = core;
        places = new Crowd<>(limit, STREAMS_OF_NODE, false);
        stallNanos = stall.toNanos();
        // This comes before any change. Otherwise clients that have this configuration already would need a full one
        // again.
        newest = core.netmaps().at(core.fabric().view()).map(Announcement::new).orElse(null);
        publisher = Executors.newSingleThreadScheduledExecutor(task -> daemon(task, "fabric-publish"));
        int threads = Math.max(2, Math.min(4, Runtime.getRuntime().availableProcessors()));
        writers = Executors.newFixedThreadPool(threads, task -> daemon(task, "fabric-watch"));
        subscription = core.fabric().watch(view -> changed());
        var unused = publisher.scheduleWithFixedDelay(this::tend, 500, 500, TimeUnit.MILLISECONDS);
    }

    private static Thread daemon(Runnable task, String name) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    int size() {
        return places.size();
    }

    /** Returns why this manager cannot tell what is decided, or null while it can. */
    @Nullable String unfit() {
        return unfit;
    }

    /**
     * Returns the generation of the authority that issued a verified certificate; as long as there was only one,
     * nothing is computed.
     */
    int authorityOf(X509Certificate certificate) {
        return core.fabric()
                                .view()
                                .signingKeyGenerations(SigningKeyType.AUTHORITY)
                                .newest()
                        == 1
                ? 1
                : core.keyring().trustBundle().generationOf(certificate);
    }

    ExecutorService writers() {
        return writers;
    }

    /** Returns whether a new stream of this node would be served. */
    boolean hasRoom(NodeId node) {
        return places.hasRoom(node.text());
    }

    /**
     * Notes a heartbeat of a node.
     *
     * @param rests whether the node's streams shall be {@linkplain Probes probed} from now on
     * @return whether one of them shows that the node is there
     */
    boolean heartbeat(NodeId node, boolean rests) {
        boolean answers = false;
        for (Watcher watcher : places.of(node.text())) {
            answers |= watcher.probes().heartbeat(rests, System.nanoTime());
        }
        return answers;
    }

    /** Begins to serve a watcher, with the configuration as it is now. */
    void add(Watcher watcher) {
        Watcher goes = places.enter(watcher.node().text(), watcher);
        watchers.add(watcher);
        if (goes != null) {
            goes.drop("too many streams; the newest of a node goes on");
        }
        // A client that left before it was added was removed too early, and nothing else would remove it now.
        if (watcher.isOver()) {
            remove(watcher);
            return;
        }
        if (publisher.isShutdown()) {
            watcher.drop("this manager stops");
        }
        onPublisher(() -> greet(watcher));
    }

    /** Gives a watcher's place back. */
    void remove(Watcher watcher) {
        watchers.remove(watcher);
        waiting.remove(watcher);
        places.leave(watcher.node().text(), watcher);
    }

    /**
     * Sends a new watcher the current configuration. No other watcher is told anything: if a thousand came together,
     * that would be a thousand times as much to send.
     */
    private void greet(Watcher watcher) {
        FabricView view = core.fabric().view();
        Announcement current = newestAt(view, watcher.told().seen());
        if (current != null) {
            tell(view, watcher, current);
        }
        watcher.greet(ping(view));
        if (unheard) {
            publishInTime();
        }
    }

    /**
     * Returns the configuration as it is now, or null before there is one. It is the same object while there is no
     * news.
     */
    private @Nullable Announcement newestAt(FabricView view, StateVersion seen) {
        PublishedNetmap published = core.netmaps().at(view, seen).orElse(null);
        Announcement known = newest;
        if (published != null && (known == null || known.published() != published)) {
            newest = new Announcement(published);
        }
        return newest;
    }

    /** Returns what a node is told: the same as all others, or, if it is a spoke, what was signed for it alone. */
    private Announcement announcement(FabricView view, Watcher watcher, Announcement forAll) {
        if (!SpokeNetmapFactory.isSpoke(view, watcher.node())) {
            return forAll;
        }
        PublishedNetmap published =
                core.netmaps().at(view, watcher.node(), watcher.told().seen()).orElseThrow();
        Announcement last = watcher.last();
        return last != null && last.published() == published ? last : new Announcement(published);
    }

    private void changed() {
        if (publishing.compareAndSet(false, true)) {
            onPublisher(this::publishInTime);
        }
    }

    private void publishInTime() {
        int listeners = places.size();
        unheard = listeners == 0;
        long early = together(listeners).toNanos() - (System.nanoTime() - publishedNanos);
        if (early <= 0) {
            publish();
            return;
        }
        var unused = publisher.schedule(() -> onPublisher(this::publish), early, TimeUnit.NANOSECONDS);
    }

    /** Returns how long changes are gathered with this number of watchers. */
    static Duration together(int watchers) {
        if (watchers == 0) {
            return UNHEARD;
        }
        Duration share = Duration.ofSeconds(watchers).dividedBy(TOLD_PER_SECOND);
        Duration longest = share.compareTo(LONGEST_TOGETHER) < 0 ? share : LONGEST_TOGETHER;
        return longest.compareTo(TOGETHER) < 0 ? TOGETHER : longest;
    }

    private void onPublisher(Runnable task) {
        try {
            publisher.execute(() -> {
                try {
                    task.run();
                } catch (RuntimeException e) {
                    LOGGER.log(Level.WARNING, "a change was not published", e);
                }
            });
        } catch (RejectedExecutionException e) {
            LOGGER.log(Level.DEBUG, "closing: nothing is published any more");
        }
    }

    private void publish() {
        publishing.set(false);
        unheard = false;
        publishedNanos = System.nanoTime();
        FabricView view = core.fabric().view();
        Announcement current = newestAt(view, newestSeenAt(view));
        if (current == null) {
            return;
        }
        // If it is the same object, nothing has changed that nodes are told, not even who is a member.
        boolean news = current != announced;
        announced = current;
        for (Watcher watcher : news ? watchers : waiting) {
            tell(view, watcher, current);
        }
    }

    /**
     * Returns the newest edition that any node but a spoke was told, perhaps by another manager. Editions that this
     * manager does not know yet do not count.
     */
    private StateVersion newestSeenAt(FabricView view) {
        StateVersion edition = view.stateVersion();
        StateVersion newestSeen = StateVersion.NONE;
        for (Watcher watcher : watchers) {
            StateVersion seen = watcher.told().seen();
            if (SpokeNetmapFactory.isSpoke(view, watcher.node())) {
                continue;
            }
            if (newestSeen.isBefore(seen) && !edition.isBefore(seen)) {
                newestSeen = seen;
            }
        }
        return newestSeen;
    }

    private void tell(FabricView view, Watcher watcher, Announcement announcement) {
        Optional<Node> node = view.node(watcher.node());
        if (node.isPresent() && node.get().isPending()) {
            if (waiting.add(watcher)) {
                watcher.retract();
                watcher.offer(encode(Map.of("pending", Who.waiting(node.get()))));
            }
            // The stream may have ended in between, and nothing else would remove it now.
            if (watcher.isOver()) {
                waiting.remove(watcher);
            }
            return;
        }
        waiting.remove(watcher);
        if (node.isPresent() && node.get().isActive()) {
            watcher.announce(announcement(view, watcher, announcement));
        } else {
            String why = node.map(n -> "quarantined: " + n.status().cause())
                    .orElseGet(() -> "removed: "
                            + view.removedNode(watcher.node())
                                    .map(RemovedNode::cause)
                                    .orElse("it is no member any more"));
            watcher.finish(encode(new Gone(why, view.stateVersion().epoch(), view.revision())));
        }
    }

    /**
     * Pings clients that heard nothing and drops those that read nothing; drops all if this manager itself hears
     * nothing.
     */
    private void tend() {
        try {
            String why = whyUnfit();
            unfit = why;
            if (why != null) {
                watchers.forEach(watcher -> watcher.drop(why));
                return;
            }
            Instant now = core.clock().instant();
            long nanos = System.nanoTime();
            int oldest = core.fabric()
                    .view()
                    .signingKeyGenerations(SigningKeyType.AUTHORITY)
                    .oldest();
            byte[] ping = ping(core.fabric().view());
            for (Watcher watcher : watchers) {
                if (watcher.isExpired(now)) {
                    watcher.drop("the certificate of this stream has expired");
                } else if (watcher.isBefore(oldest)) {
                    watcher.drop("the certificate of this stream is from an authority that is retired");
                } else if (watcher.isStalled(stallNanos)) {
                    watcher.drop("the client has read nothing for " + stallNanos / 1_000_000_000 + " s");
                } else {
                    watcher.ping(ping, PING.toNanos());
                    watcher.probes().tend(nanos, ago -> core.presence().confirmAlive(watcher.node(), ago));
                }
            }
        } catch (RuntimeException e) {
            LOGGER.log(Level.WARNING, "watch streams were not tended", e);
        }
    }

    private @Nullable String whyUnfit() {
        if (core.fabric().haltCause() != null) {
            return "this manager has stopped; ask another";
        }
        long now = System.nanoTime();
        if (core.fabric().log().status().leader() != null) {
            ledNanos = now;
        }
        return now - ledNanos >= LEADERLESS.toNanos() ? "this manager knows no leader; ask another" : null;
    }

    private static byte[] ping(FabricView view) {
        return encode(Map.of("ping", view.revision()));
    }

    private static byte[] encode(Object message) {
        return (Json.mapper().writeValueAsString(message) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        subscription.close();
        publisher.shutdownNow();
        watchers.forEach(watcher -> watcher.drop("this manager stops"));
        writers.shutdownNow();
    }
}
