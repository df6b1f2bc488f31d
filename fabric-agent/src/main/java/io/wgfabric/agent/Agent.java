package io.wgfabric.agent;

import io.wgfabric.agent.paths.Echoes;
import io.wgfabric.agent.paths.Path;
import io.wgfabric.agent.paths.Paths;
import io.wgfabric.agent.paths.Signals;
import io.wgfabric.agent.wireguard.ActualNetwork;
import io.wgfabric.agent.wireguard.Change;
import io.wgfabric.agent.wireguard.DesiredNetwork;
import io.wgfabric.agent.wireguard.FirstHandshakes;
import io.wgfabric.agent.wireguard.Plan;
import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.agent.wireguard.Reconciler;
import io.wgfabric.agent.wireguard.Tunnel;
import io.wgfabric.agent.wireguard.TunnelException;
import io.wgfabric.agent.wireguard.Tunnels;
import io.wgfabric.agent.wireguard.Ways;
import io.wgfabric.api.Address;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.InterfaceSlot;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Revision;
import io.wgfabric.api.Role;
import io.wgfabric.core.manager.FailoverPlanner;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.NetmapVerifier;
import io.wgfabric.core.netmap.SignedNetmap;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * The agent of a node that has joined. It has three threads, so that none waits for a network that is not there: one
 * hears configurations ({@link Hearing}), one reconciles the interfaces, one talks to managers ({@link Reporting}).
 * With every manager gone it goes on with the last configuration that it verified, and so does the next agent on this
 * node.
 */
public final class Agent implements AutoCloseable {
    private static final Logger LOGGER = System.getLogger(Agent.class.getName());

    private final NodeStore store;
    private final NodeStore.Identity identity;
    private final ControlClient client;
    private final InstantSource clock = InstantSource.system();
    private final Tunnel tunnel;
    private final Hearing hearing;
    private final Reporting reporting;
    private final Thread reconciling;
    private final ScheduledExecutorService talking;
    private final CountDownLatch ended = new CountDownLatch(1);
    private final FirstHandshakes firstHandshakes;
    private final PairKeys pairKeys;

    private final Pace pace = new Pace();
    private final Focus focus;

    /** The last problem with the routing rules; used by the reconciling thread alone. */
    private String wayless = "";

    /** The interfaces without their peers, unless the last comparison changed them; used by the same thread. */
    private @Nullable ActualNetwork links;

    /** Only the reconciling thread changes them. */
    private volatile WireGuardKeys keys;

    private volatile boolean closed;

    private final Paths paths = new Paths();
    private final Echoes echoes = new Echoes();
    private final Signals signals = new Signals();
    private final Relocation relocation = new Relocation();
    private final HostRules host;
    private final HostRouting routing;
    private final Gateway gateway;
    private final LocalNetworks networks;
    private volatile @Nullable Sight sight;
    private volatile @Nullable MetricsFile metrics;

    private Agent(NodeStore store, List<String> preferredManagers, Tunnel tunnel) throws IOException {
        this.store = store;
        this.tunnel = tunnel;
        identity = store.identity();
        focus = new Focus(() -> tunnel.packets()
                .map(packets -> new Focus.Signs(packets, store.host().choices())));
        firstHandshakes = new FirstHandshakes(identity.node().text());
        keys = store.keys();
        client = NodeClients.of(store, preferredManagers.isEmpty() ? identity.managers() : preferredManagers);
        host = new HostRules(store.host(), identity);
        routing = new HostRouting(store);
        gateway = new Gateway(store, identity);
        networks = new LocalNetworks(identity.interfaceName());
        reconciling = new Thread(this::reconcileUntilClosed, "fabric-reconcile");
        reconciling.setDaemon(true);
        talking = Executors.newSingleThreadScheduledExecutor(task -> {
            Thread thread = new Thread(task, "fabric-talk");
            thread.setDaemon(true);
            return thread;
        });
        pairKeys = new PairKeys(store, client, identity.node(), talking, this::lookAtAll);
        CertificateRenewal renewal = new CertificateRenewal(store, client, clock);
        hearing = new Hearing(
                identity.node(),
                new NetmapGuard(store, identity.node(), new NetmapVerifier(identity.cluster(), store::believed, clock)),
                client,
                renewal,
                pace::wake);
        reporting = new Reporting(
                identity,
                tunnel::backend,
                client,
                hearing,
                renewal,
                networks,
                routing,
                gateway,
                () -> keys,
                talking,
                clock);
    }

    /**
     * Starts the agent of a node that has joined: brings up the interfaces from the stored configuration, then follows
     * the managers.
     *
     * @param preferredManagers the managers to ask before those of the stored configuration, {@code HOST:PORT}; may be
     *     empty
     * @throws IOException if the node's folder cannot be read
     * @throws TunnelException if this system cannot have a tunnel
     */
    public static Agent start(NodeStore store, List<String> preferredManagers) throws IOException {
        String interfaceName = store.identity().interfaceName();
        if (interfaceName == null) {
            throw new IOException("this node takes no part in the mesh");
        }
        return start(
                store,
                preferredManagers,
                Tunnels.open(interfaceName, store.keys().allPublic()));
    }

    /**
     * Starts the agent with a tunnel of the application's own.
     *
     * @param tunnel used by the agent's threads one after the other; it stays when the agent is closed
     */
    public static Agent start(NodeStore store, List<String> preferredManagers, Tunnel tunnel) throws IOException {
        Agent agent = new Agent(store, preferredManagers, tunnel);
        Optional<SignedNetmap> stored = store.netmap();
        if (stored.isPresent()) {
            agent.hearing.restore(stored.get(), preferredManagers);
        }
        Netmap restored = agent.hearing.netmap();
        if (restored != null) {
            agent.networks.look(restored.pools());
        }
        tunnel.onChange(agent::linksChanged);
        agent.host.onChange(agent::linksChanged);
        agent.gateway.onKeys(agent::lookAtAll);
        agent.hearing.onStream(agent.reporting::streamOpened);
        agent.reconcileOnce();
        agent.reconciling.start();
        agent.hearing.start();
        agent.reporting.start();
        return agent;
    }

    public NodeStore.Identity identity() {
        return identity;
    }

    /**
     * Blocks until the node is removed from the fabric, and returns the reason; empty if the agent was closed before.
     */
    public Optional<String> awaitRemoval() throws InterruptedException {
        ended.await();
        return Optional.ofNullable(hearing.removedBecause());
    }

    /** Returns the newest revision at which all pairs of this node were on their planes. */
    public Revision settled() {
        return reporting.progress().settled().revision();
    }

    /**
     * Keeps this node's metrics in a file for the textfile collector of Prometheus' node_exporter, until the agent ends
     * or is told of another file.
     *
     * @param file its name has to end in {@code .prom} to be read
     */
    public void tellMetrics(java.nio.file.Path file) {
        Metrics gathered = new Metrics(store, tunnel.backend(), hearing, reporting, () -> keys, this::interfaces);
        endMetrics();
        metrics = MetricsFile.start(file, () -> gathered.gather().text());
    }

    private @Nullable ActualNetwork interfaces() {
        Sight last = sight;
        return last == null ? null : last.actual();
    }

    private void endMetrics() {
        MetricsFile told = metrics;
        if (told != null) {
            told.close();
        }
    }

    /**
     * Returns the endpoint of another node's WireGuard on the main plane, as this node's WireGuard sees it. Never
     * blocks: if the answer is old, the interfaces are read again for the next call.
     */
    public Optional<Endpoint> sees(NodeId node) {
        Sight last = sight;
        if (last == null) {
            return Optional.empty();
        }
        Instant now = clock.instant();
        if (last.isOldFor(node, now)) {
            lookAtAll();
        }
        return last.of(node, now);
    }

    /** Ends the agent; the tunnels stay. */
    @Override
    public void close() {
        closed = true;
        hearing.close();
        talking.shutdownNow();
        echoes.close();
        pace.wake();
        ended.countDown();
        // This comes last, since it waits for a folder that may hang.
        endMetrics();
    }

    private void lookAtAll() {
        focus.widen();
        pace.wake();
    }

    private void linksChanged() {
        focus.widen();
        pace.linksChanged();
    }

    private void reconcileUntilClosed() {
        try {
            while (!closed && hearing.removedBecause() == null) {
                pace.begin();
                Duration pause = reconcileOnce();
                Netmap.Member self = hearing.self();
                pace.await(
                        self != null && self.isGateway()
                                ? Pace.shorter(pause, FailoverPlanner.HEARTBEAT_INTERVAL)
                                : pause);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            closed = true;
        }
        String why = hearing.removedBecause();
        if (why != null && !closed) {
            leaveNothing(why);
        }
        tunnel.release();
        gateway.release();
        host.release();
        signals.close();
    }

    private void leaveNothing(String why) {
        LOGGER.log(Level.WARNING, "this node is no longer a member, its interfaces go down: {0}", why);
        try {
            tunnel.tearDown();
            Set<Integer> ports = gateway.leave();
            host.clear();
            keep(Ways.none(ports));
            if (identity.role() == Role.PEER) {
                store.erase();
            }
        } catch (TunnelException | IOException e) {
            LOGGER.log(Level.ERROR, e.getMessage());
        }
        ended.countDown();
        endMetrics();
    }

    /** Compares the interfaces once and changes them; returns how long to wait for the next comparison. */
    private Duration reconcileOnce() {
        Netmap current = hearing.netmap();
        try {
            store.host().saveOutside(hearing.quarantined());
            if (hearing.isQuarantined()) {
                tunnel.tearDown();
                gateway.leave();
                focus.widen();
                return Pace.REPAIR;
            }
            Netmap.Member self =
                    current == null ? null : current.member(identity.node()).orElse(null);
            if (current == null || self == null) {
                return Pace.REPAIR;
            }
            hearWhoLeft(current, self);
            Focus.Part part = focus.next(current, self, paths.restless(), paths.unmet(), System.nanoTime());
            if (part != null && part.idle()) {
                focus.settle(current);
                return focus.untilRound(System.nanoTime());
            }
            return part == null ? compareAll(current, self) : compare(part, current, self);
        } catch (TunnelException | IOException e) {
            LOGGER.log(Level.ERROR, e.getMessage());
            return Pace.RETRY;
        } catch (RuntimeException e) {
            // Only this thread keeps the tunnels as they shall be, so no error of one round may end it.
            LOGGER.log(Level.ERROR, "the interfaces could not be compared, trying again", e);
            return Pace.RETRY;
        }
    }

    private Duration compareAll(Netmap current, Netmap.Member self) throws IOException {
        ActualNetwork actual = tunnel.read();
        turnKeys(self, actual);
        pairKeys.follow(current, self);
        Instant now = clock.instant();
        var unused = paths.decide(current, self, actual, echoes::of, now);
        askAndTell(current);
        return mendAll(current, self, actual, now);
    }

    /** Compares the entries of some pairs, and all else only if their paths turn out to concern others. */
    private Duration compare(Focus.Part part, Netmap current, Netmap.Member self) throws IOException {
        ActualNetwork known = links;
        List<Netmap.Member> named = part.mended().members();
        if (known != null
                && part.gone().isEmpty()
                && !named.isEmpty()
                && paths.welcome(current, named, self, clock.instant())) {
            // Userspace WireGuard tells of all its peers or of none, and of these it knows nothing yet.
            pairKeys.follow(current, self);
            return mend(part, current, self, known, clock.instant());
        }
        ActualNetwork actual = tunnel.read(part.keys(part.looked()));
        Instant now = clock.instant();
        if (!actual.main().exists()
                || actual.spare().exists()
                || relocation.hasMoved(new Sight(part.looked(), actual, now).managers())) {
            return compareAll(current, self);
        }
        pairKeys.follow(current, self);
        // The entry of a relay has the addresses of those that it carries.
        boolean more = part.gone().stream().anyMatch(member -> paths.chosen().get(member.id()) instanceof Path.Relayed);
        part.gone().stream()
                .map(Netmap.Member::id)
                .filter(id -> current.member(id).isEmpty())
                .forEach(paths::forget);
        more |= paths.decide(current, part.looked(), self, actual, echoes::of, now);
        askAndTell(current);
        return more ? mendAll(current, self, tunnel.read(), now) : mend(part, current, self, actual, now);
    }

    private Duration mend(Focus.Part part, Netmap current, Netmap.Member self, ActualNetwork actual, Instant now) {
        Plan ofPart =
                Reconciler.reconcile(desired(part.mended(), self, null), actual.only(part.keys(part.mended())), now);
        // Routes follow from nodes that are left out here.
        Plan plan = new Plan(
                ofPart.changes().stream()
                        .filter(Change.PeerChange.class::isInstance)
                        .toList(),
                ofPart.awaited());
        reporting.open(host.admit(current, self));
        tunnel.apply(plan.changes());
        host.followNames(current);
        Convergence before = reporting.progress();
        reporting.report(before.after(current.stateVersion(), plan, before.vitals(), before.looked()), false);
        if (plan.settles()) {
            focus.settle(current);
        }
        return Pace.shorter(paths.pause(), focus.untilRound(System.nanoTime()));
    }

    /** Asks about the paths that are watched, and tells those whose paths were left while their entries are still there. */
    private void askAndTell(Netmap current) {
        echoes.ask(current, paths.watched(), paths.doubted());
        signals.leave(paths.left().stream()
                .flatMap(node -> current.member(node).stream())
                .flatMap(member -> member.addresses().stream().limit(1))
                .toList());
    }

    private DesiredNetwork desired(Netmap nodes, Netmap.Member self, @Nullable NodeId exit) {
        int mtu = Underlay.mtu(nodes.mtu(), self.endpoints());
        DesiredNetworks.Surroundings around = new DesiredNetworks.Surroundings(
                paths.chosen(), paths.hub(), mtu, networks.attached(), exit, pairKeys::of);
        return networks.usable(DesiredNetworks.of(nodes, self, keys, around));
    }

    /** Brings the interfaces and the host to what the configuration and the paths say. */
    private Duration mendAll(Netmap current, Netmap.Member self, ActualNetwork actual, Instant now) throws IOException {
        Sight seen = new Sight(current, actual, now);
        sight = seen;
        if (relocation.look(networks.addresses(), seen.managers(), now)) {
            tunnel.apply(Relocation.afresh(actual));
            reporting.moved();
        }
        if (relocation.isUnderWay(now)) {
            signals.greet(seen.talking());
        }
        DesiredNetwork desired = firstHandshakes.pace(desired(current, self, routing.exit(self)), actual, now);
        Plan plan = Reconciler.reconcile(desired, actual, now);
        if (!plan.changes().isEmpty()) {
            pace.work();
        }
        gateway.dismiss(current, self);
        // The packet filter comes first, so that no packet of a new pair comes in before the rules for it are
        // there.
        reporting.open(host.admit(current, self));
        Ways ways = routing.ways(current, self, desired, networks.lines(), client.managers());
        if (actual.main().publicKey() == null) {
            // A new interface gets packets at once, and without the rules their answers would leave in the clear.
            keep(ways);
        }
        boolean stay =
                !actual.spare().exists() && plan.changes().stream().allMatch(Change.PeerChange.class::isInstance);
        links = stay ? actual.only(Set.of()) : null;
        pace.hold(paths.untilMove(clock.instant()));
        try {
            tunnel.apply(plan.changes());
        } finally {
            // The routing rules are kept also while the interface cannot be mended: else its packets would leave in
            // the clear.
            keep(ways);
        }
        tunnel.apply(firstHandshakes.retry(desired, actual, tunnel::read, now));
        gateway.keep(current, self, desired.mtu(), networks);
        host.follow(current, self, networks.isHere());
        Convergence before = reporting.progress();
        Convergence after =
                before.after(current.stateVersion(), plan, Vitals.of(current, paths.chosen(), actual, now), now);
        reporting.report(after, current.isRotating());
        if (plan.changes().isEmpty()) {
            publishNextKey(self, actual);
        }
        boolean moves = self.rotation() != null && !plan.changes().isEmpty();
        if (plan.settles() && !firstHandshakes.isWaiting() && !moves) {
            pace.settle();
            if (!current.isRotating() && !relocation.isUnderWay(now)) {
                focus.settle(current);
            }
            return relocation.isUnderWay(now) ? Pace.shorter(Relocation.PAUSE, paths.pause()) : paths.pause();
        }
        if (current.isRotating()) {
            pace.work();
        }
        return Pace.shorter(pace.busy(!after.isWhere(before)), paths.pause());
    }

    /**
     * Puts the routing rules into force. A failure is logged once; the tunnels and all else go on without the rules.
     */
    private void keep(Ways ways) {
        host.confine(ways);
        try {
            tunnel.keep(ways);
        } catch (TunnelException e) {
            String problem = String.valueOf(e.getMessage());
            if (!problem.equals(wayless)) {
                LOGGER.log(Level.ERROR, problem);
            }
            wayless = problem;
        }
    }

    private void hearWhoLeft(Netmap current, Netmap.Member self) {
        if (self.addresses().isEmpty()) {
            return;
        }
        Set<Address> heard = signals.heard(self.addresses().get(0));
        if (!heard.isEmpty()) {
            current.members().stream()
                    .filter(member -> member.addresses().stream().anyMatch(heard::contains))
                    .forEach(member -> paths.leftBy(member.id()));
        }
    }

    /**
     * Takes the next step of a key rotation. New keys are stored before they are used, so that the next agent knows
     * each key that an interface has.
     */
    private void turnKeys(Netmap.Member self, ActualNetwork actual) throws IOException {
        WireGuardKeys turned = keys.turned(self, actual, () -> PrivateKey.generate(new SecureRandom()));
        if (!turned.equals(keys)) {
            store.saveKeys(turned);
            keys = turned;
        }
    }

    /**
     * Publishes the next key of a plane. By now it is stored, nothing is left to change, and a key of the spare plane
     * is set there.
     */
    private void publishNextKey(Netmap.Member self, ActualNetwork actual) {
        for (InterfaceSlot plane : InterfaceSlot.values()) {
            PrivateKey next = keys.next(plane);
            boolean rekeys = DesiredNetworks.phase(self) == DesiredNetworks.phaseThatRekeys(plane);
            boolean ready = plane == InterfaceSlot.MAIN
                    || (next != null
                            && Objects.equals(next.publicKey(), actual.spare().publicKey()));
            if (rekeys && next != null && ready) {
                reporting.publish(plane, next.publicKey());
            }
        }
    }
}
