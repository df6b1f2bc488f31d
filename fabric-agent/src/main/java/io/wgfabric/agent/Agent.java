package io.wgfabric.agent;

import io.wgfabric.agent.backend.WireGuardBackends;
import io.wgfabric.agent.client.ControlClient;
import io.wgfabric.agent.metrics.MetricsFileWriter;
import io.wgfabric.agent.metrics.PeerStats;
import io.wgfabric.agent.paths.PathSelector;
import io.wgfabric.agent.paths.PathSignaler;
import io.wgfabric.agent.paths.PeerPath;
import io.wgfabric.agent.paths.PingProber;
import io.wgfabric.agent.system.NetworkConfigException;
import io.wgfabric.agent.underlay.LocalNetworkMonitor;
import io.wgfabric.agent.underlay.MtuCalculator;
import io.wgfabric.agent.underlay.RoamingDetector;
import io.wgfabric.agent.wireguard.ActualNetwork;
import io.wgfabric.agent.wireguard.DesiredNetwork;
import io.wgfabric.agent.wireguard.HandshakePacer;
import io.wgfabric.agent.wireguard.NetworkChange;
import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.agent.wireguard.ReconcilePlan;
import io.wgfabric.agent.wireguard.Reconciler;
import io.wgfabric.agent.wireguard.RouteConfig;
import io.wgfabric.agent.wireguard.WireGuardBackend;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.Role;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.node.InterfaceSlot;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.NetmapVerifier;
import io.wgfabric.core.netmap.SignedNetmap;
import io.wgfabric.core.presence.PresenceTracker;
import io.wgfabric.core.storage.IdentityStore;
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
 * The node agent, which keeps the local WireGuard interfaces in sync with the netmap.
 *
 * <p>It runs three threads so that an unreachable network blocks none of the others: one receives netmaps
 * ({@link NetmapReceiver}), one reconciles the interfaces, and one reports to the managers ({@link StatusReporter}). If
 * all managers are down, the agent keeps using the last verified netmap, even across restarts.
 */
public final class Agent implements AutoCloseable {
    private static final Logger LOGGER = System.getLogger(Agent.class.getName());

    private final NodeStore store;
    private final IdentityStore.Identity identity;
    private final ControlClient client;
    private final InstantSource clock = InstantSource.system();
    private final WireGuardBackend tunnel;
    private final NetmapReceiver receiver;
    private final StatusReporter reporter;
    private final Thread reconcileThread;
    private final ScheduledExecutorService reportExecutor;
    private final CountDownLatch terminated = new CountDownLatch(1);
    private final HandshakePacer handshakes;
    private final PresharedKeyCache pskCache;

    private final ReconcileScheduler scheduler = new ReconcileScheduler();
    private final ReconcileScope scope;

    /** The last error from applying the routing rules. Confined to the reconcile thread. */
    private String lastRoutingError = "";

    /** The interface state without peers, or null if the last pass changed it. Confined to the reconcile thread. */
    private @Nullable ActualNetwork cachedLinks;

    /** Written only by the reconcile thread. */
    private volatile WireGuardKeys keys;

    private volatile boolean closed;

    private final PathSelector paths = new PathSelector();
    private final PingProber prober = new PingProber();
    private final PathSignaler signaler = new PathSignaler();
    private final RoamingDetector roaming = new RoamingDetector();
    private final HostConfigurator host;
    private final RouteConfigFactory routing;
    private final DeviceGateway gateway;
    private final LocalNetworkMonitor networks;
    private volatile @Nullable InterfaceSnapshot snapshot;
    private volatile @Nullable MetricsFileWriter metrics;

    private Agent(NodeStore store, List<String> preferredManagers, WireGuardBackend tunnel) throws IOException {
        this.store = store;
        this.tunnel = tunnel;
        identity = store.identity();
        scope = new ReconcileScope(() -> tunnel.counters()
                .map(packets -> new ReconcileScope.ActivityCounters(
                        packets, store.hostSettings().settingsVersion())));
        handshakes = new HandshakePacer(identity.node().text());
        keys = store.keyStore().keys();
        client = NodeClientFactory.of(store, preferredManagers.isEmpty() ? identity.managers() : preferredManagers);
        host = new HostConfigurator(store.hostSettings(), identity);
        routing = new RouteConfigFactory(store);
        gateway = new DeviceGateway(store, identity);
        networks = new LocalNetworkMonitor(identity.interfaceName());
        reconcileThread = new Thread(this::reconcileUntilClosed, "fabric-reconcile");
        reconcileThread.setDaemon(true);
        reportExecutor = Executors.newSingleThreadScheduledExecutor(task -> {
            Thread thread = new Thread(task, "fabric-talk");
            thread.setDaemon(true);
            return thread;
        });
        pskCache = new PresharedKeyCache(store, client, identity.node(), reportExecutor, this::requestFullPass);
        CertificateRenewer renewer = new CertificateRenewer(store, client, clock);
        receiver = new NetmapReceiver(
                identity.node(),
                new VerifiedNetmapStore(
                        store, identity.node(), new NetmapVerifier(identity.cluster(), store.identityStore()::trustedCas, clock)),
                client,
                renewer,
                scheduler::wake);
        reporter = new StatusReporter(
                identity,
                tunnel::description,
                client,
                receiver,
                renewer,
                networks,
                routing,
                gateway,
                () -> keys,
                reportExecutor,
                clock);
    }

    /**
     * Starts the agent of a joined node. Brings up the interfaces from the stored netmap, then watches the managers for
     * updates.
     *
     * @param preferredManagers {@code HOST:PORT} of managers to try before those in the stored netmap; may be empty
     * @throws IOException if the data directory cannot be read
     * @throws NetworkConfigException if WireGuard is unavailable on this host
     */
    public static Agent start(NodeStore store, List<String> preferredManagers) throws IOException {
        String interfaceName = store.identity().interfaceName();
        if (interfaceName == null) {
            throw new IOException("this node is not part of the mesh");
        }
        return start(
                store,
                preferredManagers,
                WireGuardBackends.open(interfaceName, store.keyStore().keys().allPublic()));
    }

    /**
     * Starts the agent with a WireGuard backend that the application provides.
     *
     * @param tunnel never called concurrently; left up when the agent is closed
     */
    public static Agent start(NodeStore store, List<String> preferredManagers, WireGuardBackend tunnel)
            throws IOException {
        Agent agent = new Agent(store, preferredManagers, tunnel);
        Optional<SignedNetmap> stored = store.netmapFile().read();
        if (stored.isPresent()) {
            agent.receiver.restore(stored.get(), preferredManagers);
        }
        Netmap restored = agent.receiver.netmap();
        if (restored != null) {
            agent.networks.refresh(restored.pools());
        }
        tunnel.onChange(agent::onLinkChange);
        agent.host.onChange(agent::onLinkChange);
        agent.gateway.onKeys(agent::requestFullPass);
        agent.receiver.onStream(agent.reporter::onStreamOpened);
        agent.reconcileOnce();
        agent.reconcileThread.start();
        agent.receiver.start();
        agent.reporter.start();
        return agent;
    }

    public IdentityStore.Identity identity() {
        return identity;
    }

    /**
     * Blocks until the node is removed from the cluster and returns the reason, or empty if the agent is closed first.
     */
    public Optional<String> awaitRemoval() throws InterruptedException {
        terminated.await();
        return Optional.ofNullable(receiver.removalReason());
    }

    /** Returns the latest revision at which every peer was on its desired interface slot. */
    public Revision convergedRevision() {
        return reporter.status().converged().revision();
    }

    /**
     * Periodically writes this node's metrics to a file for the textfile collector of the Prometheus node_exporter.
     * Stops when the agent terminates or this method is called with another file.
     *
     * @param file must end in {@code .prom} for the collector to read it
     */
    public void exportMetrics(java.nio.file.Path file) {
        AgentMetricsCollector collector = new AgentMetricsCollector(
                store, tunnel.description(), receiver, reporter, () -> keys, this::interfaces);
        stopMetrics();
        metrics = MetricsFileWriter.start(file, () -> collector.collect().text());
    }

    private @Nullable ActualNetwork interfaces() {
        InterfaceSnapshot last = snapshot;
        return last == null ? null : last.actual();
    }

    private void stopMetrics() {
        MetricsFileWriter writer = metrics;
        if (writer != null) {
            writer.close();
        }
    }

    /**
     * Returns a peer's endpoint as observed by the main WireGuard interface. Never blocks: a stale value triggers a
     * refresh for the next call.
     */
    public Optional<Endpoint> observedEndpoint(NodeId node) {
        InterfaceSnapshot last = snapshot;
        if (last == null) {
            return Optional.empty();
        }
        Instant now = clock.instant();
        if (last.isStaleFor(node, now)) {
            requestFullPass();
        }
        return last.endpointOf(node, now);
    }

    /** Stops the agent and leaves the tunnels up. */
    @Override
    public void close() {
        closed = true;
        receiver.close();
        reportExecutor.shutdownNow();
        prober.close();
        scheduler.wake();
        terminated.countDown();
        // Last, because it can block on an unresponsive file system.
        stopMetrics();
    }

    private void requestFullPass() {
        scope.requestFullPass();
        scheduler.wake();
    }

    private void onLinkChange() {
        scope.requestFullPass();
        scheduler.onLinkChange();
    }

    private void reconcileUntilClosed() {
        try {
            while (!closed && receiver.removalReason() == null) {
                scheduler.startPass();
                Duration delay = reconcileOnce();
                Netmap.Member self = receiver.self();
                scheduler.await(
                        self != null && self.isGateway()
                                ? ReconcileScheduler.min(delay, PresenceTracker.FAILOVER_HEARTBEAT_INTERVAL)
                                : delay);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            closed = true;
        }
        String reason = receiver.removalReason();
        if (reason != null && !closed) {
            cleanUpAfterRemoval(reason);
        }
        tunnel.release();
        gateway.release();
        host.release();
        signaler.close();
    }

    private void cleanUpAfterRemoval(String reason) {
        LOGGER.log(Level.WARNING, "Node was removed from the cluster; deleting its interfaces: {0}", reason);
        try {
            tunnel.tearDown();
            Set<Integer> ports = gateway.tearDown();
            host.clear();
            applyRoutes(RouteConfig.empty(ports));
            if (identity.role() == Role.PEER) {
                store.erase();
            }
        } catch (NetworkConfigException | IOException e) {
            LOGGER.log(Level.ERROR, e.getMessage());
        }
        terminated.countDown();
        stopMetrics();
    }

    /** Runs one reconcile pass and returns the delay before the next one. */
    private Duration reconcileOnce() {
        Netmap netmap = receiver.netmap();
        try {
            store.hostSettings().saveQuarantineReason(receiver.quarantineReason());
            if (receiver.isQuarantined()) {
                tunnel.tearDown();
                gateway.tearDown();
                scope.requestFullPass();
                return ReconcileScheduler.RESYNC_INTERVAL;
            }
            Netmap.Member self =
                    netmap == null ? null : netmap.member(identity.node()).orElse(null);
            if (netmap == null || self == null) {
                return ReconcileScheduler.RESYNC_INTERVAL;
            }
            receiveLeaveSignals(netmap, self);
            ReconcileScope.PeerSubset subset =
                    scope.next(netmap, self, paths.unstable(), paths.unconnected(), System.nanoTime());
            if (subset != null && subset.idle()) {
                scope.markConverged(netmap);
                return scope.untilResync(System.nanoTime());
            }
            return subset == null ? reconcileAll(netmap, self) : reconcileSubset(subset, netmap, self);
        } catch (NetworkConfigException | IOException e) {
            LOGGER.log(Level.ERROR, e.getMessage());
            return ReconcileScheduler.RETRY_DELAY;
        } catch (RuntimeException e) {
            // This is the only thread that reconciles the tunnels, so it must survive a failed pass.
            LOGGER.log(Level.ERROR, "Failed to reconcile the interfaces; retrying", e);
            return ReconcileScheduler.RETRY_DELAY;
        }
    }

    private Duration reconcileAll(Netmap netmap, Netmap.Member self) throws IOException {
        ActualNetwork actual = tunnel.read();
        advanceKeyRotation(self, actual);
        pskCache.sync(netmap, self);
        Instant now = clock.instant();
        var unused = paths.select(netmap, self, actual, prober::result, now);
        probeAndSignal(netmap);
        return applyAll(netmap, self, actual, now);
    }

    /** Reconciles a subset of the peers, and falls back to a full pass if their paths affect other peers. */
    private Duration reconcileSubset(ReconcileScope.PeerSubset subset, Netmap netmap, Netmap.Member self)
            throws IOException {
        ActualNetwork cached = cachedLinks;
        List<Netmap.Member> targets = subset.reconciled().members();
        if (cached != null
                && subset.removed().isEmpty()
                && !targets.isEmpty()
                && paths.addNewPeers(netmap, targets, self, clock.instant())) {
            // Skip the read: userspace WireGuard can only dump all peers at once, and it has no entries for these yet.
            pskCache.sync(netmap, self);
            return applySubset(subset, netmap, self, cached, clock.instant());
        }
        ActualNetwork actual = tunnel.read(subset.keys(subset.evaluated()));
        Instant now = clock.instant();
        if (!actual.main().exists()
                || actual.spare().exists()
                || roaming.hasManagerMoved(new InterfaceSnapshot(subset.evaluated(), actual, now).managerAddresses())) {
            return reconcileAll(netmap, self);
        }
        pskCache.sync(netmap, self);
        // A relay's allowed IPs include the addresses of the peers that it relays.
        boolean needsFullPass = subset.removed().stream()
                .anyMatch(member -> paths.selected().get(member.id()) instanceof PeerPath.Relayed);
        subset.removed().stream()
                .map(Netmap.Member::id)
                .filter(id -> netmap.member(id).isEmpty())
                .forEach(paths::remove);
        needsFullPass |= paths.select(netmap, subset.evaluated(), self, actual, prober::result, now);
        probeAndSignal(netmap);
        return needsFullPass
                ? applyAll(netmap, self, tunnel.read(), now)
                : applySubset(subset, netmap, self, actual, now);
    }

    private Duration applySubset(
            ReconcileScope.PeerSubset subset, Netmap netmap, Netmap.Member self, ActualNetwork actual, Instant now) {
        ReconcilePlan subsetPlan = Reconciler.reconcile(
                desired(subset.reconciled(), self, null), actual.filterPeers(subset.keys(subset.reconciled())), now);
        // Apply only peer changes, because routes also depend on nodes outside this subset.
        ReconcilePlan plan = new ReconcilePlan(
                subsetPlan.changes().stream()
                        .filter(NetworkChange.PeerChange.class::isInstance)
                        .toList(),
                subsetPlan.pendingPeers());
        reporter.setUnfilteredReason(host.applyPacketFilter(netmap, self));
        tunnel.apply(plan.changes());
        host.updateNames(netmap);
        ReconcileStatus before = reporter.status();
        reporter.report(before.after(netmap.stateVersion(), plan, before.stats(), before.observedAt()), false);
        if (plan.convergesWhenApplied()) {
            scope.markConverged(netmap);
        }
        return ReconcileScheduler.min(paths.nextDelay(), scope.untilResync(System.nanoTime()));
    }

    /**
     * Pings the monitored paths, and signals peers whose direct path was abandoned while their WireGuard entries still
     * exist.
     */
    private void probeAndSignal(Netmap netmap) {
        prober.probe(netmap, paths.monitored(), paths.suspected());
        signaler.sendLeave(paths.abandoned().stream()
                .flatMap(node -> netmap.member(node).stream())
                .flatMap(member -> member.addresses().stream().limit(1))
                .toList());
    }

    private DesiredNetwork desired(Netmap netmap, Netmap.Member self, @Nullable NodeId exit) {
        int mtu = MtuCalculator.mtu(netmap.mtu(), self.endpoints());
        DesiredNetworkFactory.LocalContext context = new DesiredNetworkFactory.LocalContext(
                paths.selected(), paths.hub(), mtu, networks.attached(), exit, pskCache::get);
        return networks.restrictToSupported(DesiredNetworkFactory.of(netmap, self, keys, context));
    }

    /** Applies the netmap and the selected paths to the interfaces and the host. */
    private Duration applyAll(Netmap netmap, Netmap.Member self, ActualNetwork actual, Instant now) throws IOException {
        InterfaceSnapshot observed = new InterfaceSnapshot(netmap, actual, now);
        snapshot = observed;
        if (roaming.update(networks.addresses(), observed.managerAddresses(), now)) {
            tunnel.apply(RoamingDetector.resetEndpoints(actual));
            reporter.onAddressChange();
        }
        if (roaming.isAnnouncing(now)) {
            signaler.sendAnnounce(observed.connectedPeers());
        }
        DesiredNetwork desired = handshakes.pace(desired(netmap, self, routing.loadExitNode(self)), actual, now);
        ReconcilePlan plan = Reconciler.reconcile(desired, actual, now);
        if (!plan.changes().isEmpty()) {
            scheduler.markUrgent();
        }
        gateway.removeStalePeers(netmap, self);
        // Update the packet filter first, so that no packet from a new peer arrives before its rules are in place.
        reporter.setUnfilteredReason(host.applyPacketFilter(netmap, self));
        RouteConfig routeConfig = routing.create(netmap, self, desired, networks.physicalNetworks(), client.managers());
        if (actual.main().publicKey() == null) {
            // A new interface receives packets immediately. Without the routing rules, the replies would leave
            // unencrypted.
            applyRoutes(routeConfig);
        }
        boolean linksUnchanged = !actual.spare().exists()
                && plan.changes().stream().allMatch(NetworkChange.PeerChange.class::isInstance);
        cachedLinks = linksUnchanged ? actual.filterPeers(Set.of()) : null;
        scheduler.sleep(paths.untilSwitch(clock.instant()));
        try {
            tunnel.apply(plan.changes());
        } finally {
            // Apply the routing rules even if the interface update fails, or overlay packets would leave unencrypted.
            applyRoutes(routeConfig);
        }
        tunnel.apply(handshakes.retry(desired, actual, tunnel::read, now));
        gateway.reconcile(netmap, self, desired.mtu(), networks);
        host.reconcile(netmap, self, networks.hasHostInterface());
        ReconcileStatus before = reporter.status();
        ReconcileStatus after =
                before.after(netmap.stateVersion(), plan, PeerStats.of(netmap, paths.selected(), actual, now), now);
        reporter.report(after, netmap.isRotating());
        if (plan.changes().isEmpty()) {
            publishNextKey(self, actual);
        }
        boolean rotationInProgress = self.rotation() != null && !plan.changes().isEmpty();
        if (plan.convergesWhenApplied() && !handshakes.isWaiting() && !rotationInProgress) {
            scheduler.resetBackoff();
            if (!netmap.isRotating() && !roaming.isAnnouncing(now)) {
                scope.markConverged(netmap);
            }
            return roaming.isAnnouncing(now)
                    ? ReconcileScheduler.min(RoamingDetector.ANNOUNCE_INTERVAL, paths.nextDelay())
                    : paths.nextDelay();
        }
        if (netmap.isRotating()) {
            scheduler.markUrgent();
        }
        return ReconcileScheduler.min(scheduler.nextPollDelay(!after.hasSameProgress(before)), paths.nextDelay());
    }

    /** Applies the routing rules. A failure is logged once and does not affect the rest of the pass. */
    private void applyRoutes(RouteConfig routeConfig) {
        host.applyLeakGuard(routeConfig);
        try {
            tunnel.applyRouting(routeConfig);
        } catch (NetworkConfigException e) {
            String error = String.valueOf(e.getMessage());
            if (!error.equals(lastRoutingError)) {
                LOGGER.log(Level.ERROR, error);
            }
            lastRoutingError = error;
        }
    }

    private void receiveLeaveSignals(Netmap netmap, Netmap.Member self) {
        if (self.addresses().isEmpty()) {
            return;
        }
        Set<Address> senders = signaler.receiveLeaves(self.addresses().get(0));
        if (!senders.isEmpty()) {
            netmap.members().stream()
                    .filter(member -> member.addresses().stream().anyMatch(senders::contains))
                    .forEach(member -> paths.onPeerLeft(member.id()));
        }
    }

    /**
     * Advances the key rotation by one step. New keys are persisted before use, so that a restarted agent recognizes
     * every key on its interfaces.
     */
    private void advanceKeyRotation(Netmap.Member self, ActualNetwork actual) throws IOException {
        WireGuardKeys updated = keys.advance(self, actual, () -> PrivateKey.generate(new SecureRandom()));
        if (!updated.equals(keys)) {
            store.keyStore().saveKeys(updated);
            keys = updated;
        }
    }

    /**
     * Publishes the next key of the rotating slot. At this point the key is persisted, no changes are pending, and a
     * spare key is already set on its interface.
     */
    private void publishNextKey(Netmap.Member self, ActualNetwork actual) {
        for (InterfaceSlot slot : InterfaceSlot.values()) {
            PrivateKey next = keys.next(slot);
            boolean rekeying = DesiredNetworkFactory.phase(self) == DesiredNetworkFactory.rekeyPhase(slot);
            boolean ready = slot == InterfaceSlot.MAIN
                    || (next != null
                            && Objects.equals(next.publicKey(), actual.spare().publicKey()));
            if (rekeying && next != null && ready) {
                reporter.publishKey(slot, next.publicKey());
            }
        }
    }
}
