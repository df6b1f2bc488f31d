package io.wgfabric.agent;

import io.wgfabric.agent.nat.Stun;
import io.wgfabric.agent.nat.StunClient;
import io.wgfabric.agent.wireguard.SiteLines;
import io.wgfabric.api.Address;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.InterfaceSlot;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.PublicKey;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.Revision;
import io.wgfabric.api.Role;
import io.wgfabric.api.StateVersion;
import io.wgfabric.core.codec.RecordCodec;
import io.wgfabric.core.manager.FailoverPlanner;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.VerifiedNetmap;
import io.wgfabric.core.presence.PresenceTracker;
import io.wgfabric.core.wire.ApiRequests;
import io.wgfabric.core.wire.BuildVersion;
import io.wgfabric.core.wire.DeviceMessages.GatewayKeys;
import io.wgfabric.core.wire.Heartbeat;
import io.wgfabric.core.wire.HeartbeatResponse;
import io.wgfabric.core.wire.PairReport;
import io.wgfabric.core.wire.ProblemType;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports to the managers that this node lives and how far its interfaces are, its new keys, and its addresses. All
 * reports are sent by the talking thread; {@link #report} and {@link #publish} are called by the one that reconciles,
 * and never block.
 */
final class Reporting {
    private static final Logger LOGGER = System.getLogger(Reporting.class.getName());

    private static final String PATH = "/v1/heartbeat";

    /** The pause until the next heartbeat while the address of this node is not settled and others need it. */
    private static final Duration SOON = Duration.ofMillis(500);

    /** The time after its start in which a node asks that often at which address it is seen. */
    private static final Duration YOUNG = Duration.ofSeconds(10);

    /**
     * One heartbeat in this many goes to a second manager too: the one to which the node listens may be taken over, and
     * lie to the others about what the node has.
     */
    private static final int SECOND_OPINION = 3;

    /** The number of heartbeats, half an hour's, after which another manager becomes the second one. */
    private static final int TURN = 360;

    /**
     * The time in which a manager has to answer: if it is gone, another one hears of this node before the node counts
     * as silent.
     */
    private static final Duration ANSWER = Duration.ofSeconds(3);

    /** The time without an answer of any manager after which that is logged. */
    private static final Duration ALONE = Duration.ofSeconds(30);

    /** One heartbeat in this many looks at this machine's networks although nothing has told of a change. */
    private static final int SOMETIMES = 3;

    /** One heartbeat in this many checks where packets leave, and asks by STUN if no manager's WireGuard sees the node. */
    private static final int RARELY = 12;

    private final NodeStore.Identity identity;
    private final Supplier<String> backend;
    private final ControlClient client;
    private final Hearing hearing;
    private final CertificateRenewal renewal;
    private final LocalNetworks networks;
    private final HostRouting routing;
    private final Gateway gateway;
    private final Supplier<WireGuardKeys> keys;
    private final ScheduledExecutorService talking;
    private final InstantSource clock;
    private final Instant begun;

    /** Written by the reconciling thread alone. */
    private volatile Convergence progress = Convergence.NONE;

    /**
     * The reason why this node lets in more than the access policy says; empty if it does not. Written by the
     * reconciling thread alone.
     */
    private volatile String open = "";

    /** The last time at which a manager heard this node; null before the first. Written by the talking thread alone. */
    private volatile @Nullable Instant heard;

    /** Set by the reconciling thread, unset by the talking one. */
    private final AtomicBoolean publishing = new AtomicBoolean();

    /** The fields from here on are used by the talking thread alone. */
    private final Whereabouts whereabouts = new Whereabouts();

    private final PairTurns turns = new PairTurns();
    private final Beats beats = new Beats();

    /**
     * Whether heartbeats report single pairs. That ends when a manager refuses one: older software cannot read them.
     */
    private boolean ofPairs = true;

    private @Nullable Reminder reminder;

    /** The addresses of this machine; null while they have to be looked up, and on a manager. */
    private @Nullable List<Address> addresses;

    /** The duty that the last answer of a manager named. */
    private HeartbeatResponse.@Nullable MonitoringAssignment duty;
    /** Whether the WireGuard of any manager has seen this node. */
    private boolean sighted;

    private boolean saidAlone;
    private boolean again;

    /**
     * @param backend what the tunnel is made with
     * @param keys those that this node has now
     * @param talking an executor of one thread; its shutdown ends the reports too
     */
    Reporting(
            NodeStore.Identity identity,
            Supplier<String> backend,
            ControlClient client,
            Hearing hearing,
            CertificateRenewal renewal,
            LocalNetworks networks,
            HostRouting routing,
            Gateway gateway,
            Supplier<WireGuardKeys> keys,
            ScheduledExecutorService talking,
            InstantSource clock) {
        this.identity = identity;
        this.backend = backend;
        this.client = client;
        this.hearing = hearing;
        this.renewal = renewal;
        this.networks = networks;
        this.routing = routing;
        this.gateway = gateway;
        this.keys = keys;
        this.talking = talking;
        this.clock = clock;
        begun = clock.instant();
    }

    void start() {
        long period = PresenceTracker.HEARTBEAT_INTERVAL.toMillis();
        ScheduledFuture<?> unused = talking.scheduleWithFixedDelay(() -> talk(true), 0, period, TimeUnit.MILLISECONDS);
    }

    /** Ends a rest at once, since the new stream may lead to a manager that has not heard this node. */
    void streamOpened() {
        talking.execute(() -> {
            if (beats.isResting()) {
                heartbeat();
            }
        });
    }

    Convergence progress() {
        return progress;
    }

    /** Returns when a manager last heard this node, by a heartbeat or by its stream; null if none did yet. */
    @Nullable Instant heard() {
        return heard;
    }

    /**
     * Sets what the next heartbeat reports. If the interfaces have settled and a rotation waits for it, or a gateway
     * needs keys, it is sent at once.
     */
    void report(Convergence now, boolean rotating) {
        boolean news = rotating && progress.settled().isBefore(now.settled());
        StateVersion before = progress.applied();
        progress = now;
        if (news || (gateway.lacksKeys() && !before.equals(now.applied()))) {
            talking.execute(this::heartbeat);
        }
    }

    /**
     * Connects to the managers anew and reports at once, since this machine or a manager has another address:
     * connections of the old one are dead, and managers have to hear of a new one.
     */
    void moved() {
        talking.execute(() -> {
            addresses = null;
            client.reconnect();
            hearing.reopen();
            heartbeat();
        });
    }

    /** @param why this node lets in more than the access policy says; empty if it does not */
    void open(String why) {
        open = why;
    }

    /**
     * Sends the new key of a plane to the managers, unless one is being sent. The caller repeats this while the others
     * do not know the key yet.
     */
    void publish(InterfaceSlot plane, PublicKey key) {
        if (publishing.compareAndSet(false, true)) {
            talking.execute(() -> tellKey(plane, key));
        }
    }

    private void tellKey(InterfaceSlot plane, PublicKey key) {
        try {
            client.call(
                    "POST",
                    "/v1/nodes/" + identity.node() + "/keys",
                    new ApiRequests.PublishKeyRequest(plane, key),
                    Void.class,
                    UUID.randomUUID().toString());
        } catch (ControlException e) {
            LOGGER.log(Level.INFO, "the new key is not published yet: {0}", e.getMessage());
        } finally {
            publishing.set(false);
        }
    }

    /** Logs that no manager answers: once, and not for the moment in which a manager is replaced. */
    private void sayAlone(ControlException why) {
        Instant last = heard == null ? begun : heard;
        if (!saidAlone && !why.isRefusal() && clock.instant().isAfter(last.plus(ALONE))) {
            LOGGER.log(
                    Level.WARNING,
                    "no manager answers, and this node goes on with the configuration that it has: {0}",
                    why.getMessage());
            saidAlone = true;
        }
    }

    private void heartbeat() {
        talk(false);
    }

    /** @param regular whether nothing but the time asks for this heartbeat, so that it may be left out */
    private void talk(boolean regular) {
        if (talking.isShutdown() || hearing.removedBecause() != null) {
            return;
        }
        try {
            if (renewal.look()) {
                hearing.reopen();
            }
            if (regular && beats.skip(hearing.stream(), this::news)) {
                heard = clock.instant();
                return;
            }
            lookAround();
            if (hearing.isQuarantined()) {
                // No manager takes its heartbeats. The watch tells when the node is let in again.
                return;
            }
            askForKeys();
            boolean stun = beats.isLastOf(RARELY);
            send();
            reportReach(stun);
            if (gateway.lacksKeys()) {
                gateway.learn(client.call(
                        "GET", "/v1/nodes/" + identity.node() + "/gateway-keys", null, GatewayKeys.class, ANSWER));
            }
        } catch (ControlException e) {
            LOGGER.log(Level.DEBUG, "heartbeat not heard: {0}", e.getMessage());
            sayAlone(e);
            if (e.is(ProblemType.CERTIFICATE_EXPIRED)) {
                renewal.expired();
            }
            ofPairs &= !e.is(Reason.INVALID);
        } catch (RuntimeException | IOException e) {
            LOGGER.log(Level.WARNING, "heartbeat failed", e);
        }
        if (duty != null) {
            again(FailoverPlanner.HEARTBEAT_INTERVAL);
        }
    }

    private void lookAround() {
        Netmap current = hearing.netmap();
        if (current != null && (addresses == null || beats.isOneIn(SOMETIMES))) {
            addresses = null;
            networks.look(current.pools());
        }
        if (current != null && beats.isOneIn(RARELY)) {
            networks.lookForStrays(current, identity.node());
        }
        routing.resolve(client.managers());
    }

    private void send() {
        long stream = hearing.stream();
        // This is made first: what changes while the heartbeat is made counts as news the next time.
        Heartbeat news = mayRest() ? news() : null;
        Heartbeat heartbeat = beat();
        if (beats.isLastOf(SECOND_OPINION)) {
            client.tellAnother(beats.count() / TURN, PATH, heartbeat, ANSWER);
        }
        beats.send();
        String answer = client.call("POST", news == null ? PATH : PATH + "?rest=true", heartbeat, String.class, ANSWER);
        heard = clock.instant();
        if (saidAlone) {
            LOGGER.log(Level.INFO, "a manager answers again");
        }
        saidAlone = false;
        if (hear(client.managers().get(0), answer) && news != null) {
            beats.rest(stream, news);
        }
    }

    /** Whether this node can do without the answers to its heartbeats; one behind a NAT learns its endpoint from them. */
    private boolean mayRest() {
        Netmap.Member self = hearing.self();
        return self != null && self.endpoints().reflexive() == null && duty == null && !gateway.lacksKeys();
    }

    /** Returns a heartbeat without its counters and ages, which change all the time. */
    private Heartbeat news() {
        Convergence now = progress;
        return beat(
                now,
                null,
                now.vitals().pairs().stream()
                        .filter(pair -> pair.via() != null)
                        .limit(Heartbeat.MAX_PAIRS)
                        .toList());
    }

    private Heartbeat beat() {
        Convergence now = progress;
        List<PairReport> pairs = now.vitals().pairs();
        return beat(now, now.vitals().traffic(), ofPairs ? turns.next(pairs, beats.isResting()) : null);
    }

    private Heartbeat beat(
            Convergence now, Heartbeat.@Nullable TrafficStats traffic, @Nullable List<PairReport> pairs) {
        VerifiedNetmap have = hearing.verified();
        String why = open;
        return new Heartbeat(
                now.applied().epoch(),
                now.applied().revision(),
                now.settled().epoch() == now.applied().epoch() ? now.settled().revision() : Revision.ZERO,
                BuildVersion.text(),
                backend.get(),
                now.vitals().livePeers(),
                traffic,
                renewal.authority(),
                have != null && have.stateVersion().equals(now.applied()) ? have.digest() : null,
                hearing.refused(),
                now.awaited(),
                pairs,
                why.isEmpty() ? null : why.substring(0, Math.min(why.length(), Heartbeat.MAX_REASON_LENGTH)),
                duty == null
                        ? null
                        : new Heartbeat.ForwardingReport(SiteLines.unreachable(duty.networks()), gateway.report()));
    }

    /**
     * Asks for a rotation if the cluster has keys of this node that the node has not. That happens with a backup, which
     * may have older keys; the rotation gives the node new ones that everybody knows.
     */
    private void askForKeys() {
        Netmap.Member self = hearing.self();
        if (self != null && DesiredNetworks.lacksKeys(self, keys.get())) {
            LOGGER.log(Level.WARNING, "the cluster has keys of this node that it has not; it asks for new ones");
            client.call("POST", "/v1/nodes/" + identity.node() + "/rotate", null, Void.class);
        }
    }

    /**
     * Reports the endpoints of a peer if they have changed; a manager's own process reports those of a manager.
     *
     * @param stun whether to ask by STUN first
     */
    private void reportReach(boolean stun) throws IOException {
        Netmap.Member self = hearing.self();
        if (self == null || identity.role() != Role.PEER) {
            return;
        }
        List<Address> own = addresses == null ? Reach.addresses(identity.advertise(), client.managers()) : addresses;
        addresses = own;
        whereabouts.retain(client.managers());
        if (stun && !sighted) {
            askStun(client.managers().get(0));
        }
        whereabouts.another(client.managers(), own).ifPresent(this::askAnother);
        Optional<NodeEndpoints> news = whereabouts.news(own, identity.advertise() == null, self.endpoints());
        if (news.isPresent()) {
            try {
                client.call(
                        "PUT",
                        "/v1/nodes/" + identity.node() + "/reach",
                        new ApiRequests.UpdateEndpointsRequest(news.get(), null),
                        Void.class);
            } catch (ControlException e) {
                // This happens, for instance, while some managers cannot read it yet.
                boolean twice = e.is(ProblemType.NODE_IN_TWO_PLACES);
                boolean due = twice && (reminder == null || reminder.isDue(System.nanoTime()));
                reminder = due && reminder == null ? new Reminder(System.nanoTime()) : reminder;
                LOGGER.log(due ? Level.WARNING : Level.DEBUG, "where this node is was not told: {0}", e.getMessage());
            }
        }
        boolean young = clock.instant().isBefore(begun.plus(YOUNG));
        if (whereabouts.isUnsettled(self.endpoints()) || (young && !whereabouts.isSeen())) {
            again(SOON);
        }
    }

    private void again(Duration pause) {
        if (!again) {
            again = true;
            ScheduledFuture<?> unused = talking.schedule(
                    () -> {
                        again = false;
                        heartbeat();
                    },
                    pause.toMillis(),
                    TimeUnit.MILLISECONDS);
        }
    }

    private void askAnother(String manager) {
        try {
            var unused = hear(manager, client.callAt(manager, "POST", PATH, beat(), String.class, ANSWER));
        } catch (ControlException e) {
            LOGGER.log(Level.DEBUG, "not asked where this node is: {0}", e.getMessage());
        }
    }

    /** Takes in the answer to a heartbeat, and returns whether it allows rest. The first release gives an empty one. */
    private boolean hear(String manager, String answer) {
        if (answer.isBlank()) {
            return false;
        }
        HeartbeatResponse read =
                RecordCodec.readResponse(answer.getBytes(StandardCharsets.UTF_8), HeartbeatResponse.class);
        duty = read.duty();
        gateway.call(duty == null ? List.of() : duty.calls());
        Endpoint seen = read.seen();
        sighted |= seen != null;
        whereabouts.seen(manager, seen);
        return Boolean.TRUE.equals(read.rest());
    }

    /**
     * Asks a manager without a tunnel whether this node is behind a NAT, so that it reaches out to the others.
     * WireGuard has its port to itself; most NATs keep a port's number, so the answer is taken with that one.
     */
    private void askStun(String manager) {
        InetSocketAddress server = new InetSocketAddress(manager.substring(0, manager.lastIndexOf(':')), Stun.PORT);
        try (DatagramSocket socket = new DatagramSocket()) {
            StunClient.ask(socket, server, SOON)
                    .ifPresent(seen -> whereabouts.seen(manager, new Endpoint(seen.address(), identity.mainPort())));
        } catch (IOException | IllegalArgumentException e) {
            LOGGER.log(Level.DEBUG, "not asked by STUN: {0}", e.getMessage());
        }
    }
}
