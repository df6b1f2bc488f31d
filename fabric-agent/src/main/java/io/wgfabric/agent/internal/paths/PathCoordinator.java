package io.wgfabric.agent.internal.paths;

import io.wgfabric.agent.internal.firewall.FirstPacketQueue;
import io.wgfabric.agent.internal.firewall.SharedPorts;
import io.wgfabric.agent.internal.host.HostNetwork;
import io.wgfabric.agent.internal.paths.PeerConnectionManager.Urgency;
import io.wgfabric.agent.internal.relay.RelayAddress;
import io.wgfabric.agent.internal.relay.RelayStatus;
import io.wgfabric.agent.internal.system.ReconcileScheduler;
import io.wgfabric.agent.internal.underlay.MtuCalculator;
import io.wgfabric.agent.internal.underlay.RoutedNetworkLocator;
import io.wgfabric.agent.internal.wireguard.WireGuardBackend;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.relay.StunMessage;
import io.wgfabric.protocol.internal.storage.FileErrors;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects path selection to the rest of the agent. It runs the connections on this node's current ports, turns
 * their changes into reconcile passes, and stores the {@link PathReport}. Confined to the reconcile thread unless a
 * method states otherwise.
 */
public final class PathCoordinator implements PeerConnectionManager.Listener, RoutedNetworkLocator.Tunnels {
    private static final Logger LOGGER = System.getLogger(PathCoordinator.class.getName());

    /** A report with more sessions changes all the time, and takes longer to store than the rest of a pass. */
    private static final int MAX_SESSIONS_STORED_AT_ONCE = 5;

    private final NodeId self;
    private final PathReport.Store settings;
    private final ControlPlaneClient client;
    private final HostNetwork host;
    private final ReconcileScheduler scheduler;
    private final @Nullable String localManager;
    private final SessionHistory sessions;
    private final HubMonitor hubs;
    private final TrafficPoller poller = new TrafficPoller();
    private final LazyPeers lazyPeers = new LazyPeers(LazyPeers.configuredThreshold());
    private final ActiveConnections active = new ActiveConnections();
    private final Set<NodeId> changed = ConcurrentHashMap.newKeySet();

    /** The changed peers that wait for the next resync. */
    private final Set<NodeId> deferred = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean relayChanged = new AtomicBoolean();
    private volatile Runnable fullPass = () -> {};
    private volatile Runnable relayListener = () -> {};
    private volatile Consumer<NodeId> failureListener = peer -> {};
    private volatile @Nullable PeerConnectionManager connections;
    private volatile boolean isRotating;

    /** The report in the data directory; null if there is none. */
    private @Nullable PathReport stored;

    private volatile PathReport latest;

    /** Null until the first selection, and while the interfaces are down. */
    private @Nullable PathSelector selector;

    private SharedPorts sharedPorts = new SharedPorts(Map.of(), Set.of());
    private String portSharingError = "";
    private String queueError = "";
    private boolean hasQueueWorked;

    /** @param localManager the {@code HOST:PORT} of the manager in this process, or null */
    public PathCoordinator(
            NodeId self,
            PathReport.Store settings,
            ControlPlaneClient client,
            HostNetwork host,
            ReconcileScheduler scheduler,
            @Nullable String localManager) {
        this.self = self;
        this.settings = settings;
        this.client = client;
        this.host = host;
        this.scheduler = scheduler;
        this.localManager = localManager;
        stored = settings.pathReport().orElse(null);
        latest = Objects.requireNonNullElse(stored, PathReport.INITIAL);
        sessions = new SessionHistory(latest.sessions());
        hubs = new HubMonitor(host::ping, () -> fullPass.run());
        host.packetQueue().ifPresentOrElse(queue -> queue.onQueued(this::onQueuedPacket), lazyPeers::markUnsupported);
    }

    /** Sets the action that requests a full reconcile pass. */
    public void onFullPassNeeded(Runnable action) {
        fullPass = action;
    }

    /** Sets the listener that runs, on any thread, when {@link #reflexiveEndpoints} may have changed. */
    public void onRelayChange(Runnable listener) {
        relayListener = listener;
    }

    /** Sets the listener for peers that stop answering their checks. It must not block. */
    public void setFailureListener(Consumer<NodeId> listener) {
        failureListener = listener;
    }

    /** Selects the path to every peer. It must precede the other selections, and follow {@link #suspend}. */
    public void selectAll(PathInput input) throws IOException {
        PeerConnectionManager manager = connectionsOn(input.self().endpoints());
        sharePorts(manager.sharedPorts());
        manager.configure(
                input.self().endpoints(),
                MtuCalculator.mtu(input.netmap().mtu(), input.self().endpoints()),
                relays(input.netmap()));
        if (selector == null) {
            selector = new PathSelector(manager, active, sessions, lazyPeers);
        }
        selector.selectAll(input);
        var unused = hubs.update(input.netmap(), input.self(), active);
    }

    /**
     * Selects the paths to some nodes, and leaves the others unchanged.
     *
     * @param departed the nodes that have left the netmap
     * @return whether the result affects more than the WireGuard entries of leaf peers
     */
    public boolean select(PathInput input, List<Member> members, Set<NodeId> departed) {
        PathSelector paths = Objects.requireNonNull(selector);
        if (!departed.isEmpty()) {
            paths.retain(peer -> !departed.contains(peer));
            sessions.retainMembersOf(input.netmap());
        }
        updateSharedPorts(Objects.requireNonNull(connections).sharedPorts());
        boolean affectsOthers = paths.select(input, members);
        boolean hubChanged = hubs.update(input.netmap(), input.self(), active);
        return affectsOthers || hubChanged;
    }

    private PeerConnectionManager connectionsOn(NodeEndpoints ports) throws IOException {
        PeerConnectionManager manager = connections;
        if (manager == null || !manager.serves(ports)) {
            // Every path, NAT mapping and relay session belongs to the old ports.
            suspend();
            ifConnected(PeerConnectionManager::close);
            connections = null;
            manager = PeerConnectionManager.start(self, ports, host.portSharing(), client, this);
            connections = manager;
        }
        return manager;
    }

    private void updateSharedPorts(SharedPorts ports) {
        if (!ports.equals(sharedPorts)) {
            sharePorts(ports);
        }
    }

    /** A failure does not end the pass, because established direct paths keep working. */
    private void sharePorts(SharedPorts ports) {
        sharedPorts = ports;
        String cause = host.sharePorts(ports);
        String error = cause.isEmpty() ? "" : "the agent cannot receive connectivity checks: " + cause;
        if (!error.isEmpty() && !error.equals(portSharingError)) {
            LOGGER.log(Level.ERROR, "Cannot connect to peers; {0}", error);
        }
        portSharingError = error;
    }

    /** Returns why the agent cannot use WireGuard's ports, or an empty string if it can. */
    public String portSharingError() {
        return portSharingError;
    }

    /** Returns why a peer has no connection, or an empty string if all have one. */
    public String connectionError() {
        return selector == null || !queueError.isEmpty() ? queueError : selector.error();
    }

    private List<RelayAddress> relays(Netmap netmap) {
        List<RelayAddress> relays = new ArrayList<>();
        for (Member manager : netmap.members()) {
            if (localManager != null && manager.id().equals(self)) {
                relays.add(RelayAddress.local(self, localManager));
            } else if (manager.api() != null) {
                relays.add(RelayAddress.of(
                        manager.id(), manager.api(), manager.endpoints().addresses()));
            }
        }
        return relays;
    }

    /** Returns the path to each node to which this one has a tunnel. */
    public Map<NodeId, PeerPath> selected() {
        return selector == null ? Map.of() : selector.selected();
    }

    /** Returns the hub that forwards this node's traffic. Null unless this node is a spoke with a hub. */
    public @Nullable NodeId hub() {
        return hubs.selected();
    }

    /** Returns whether {@link #selected} omits the peers that are not in use. */
    public boolean isLazy() {
        return lazyPeers.isEnabled();
    }

    /** Confirms that the selected paths have been applied to WireGuard, and releases what has waited for that. */
    public void commit(Netmap netmap) {
        ifConnected(PeerConnectionManager::commit);
        host.packetQueue().ifPresent(queue -> updateQueue(queue, netmap));
    }

    private void updateQueue(FirstPacketQueue queue, Netmap netmap) {
        queueError =
                isLazy() ? queue.apply(lazyPeers.eligibleAddresses(netmap), lazyPeers.configuredAddresses(netmap)) : "";
        if (isLazy() && queueError.isEmpty()) {
            hasQueueWorked = true;
            return;
        }
        queue.remove();
        // A later failure is reported and retried instead, because configuring thousands of peers would cost more.
        if (isLazy() && !hasQueueWorked) {
            LOGGER.log(
                    Level.WARNING,
                    "Configuring all peers, which needs more memory, because this host cannot queue packets: {0}",
                    queueError);
            lazyPeers.markUnsupported();
            fullPass.run();
        }
    }

    /** Returns whether all paths stay as they are until there is traffic or the netmap changes. */
    public boolean isIdle() {
        return active.isEmpty() && deferred.isEmpty() && !hubs.isPinging();
    }

    /** Returns the delay before the next selection, if a path needs one before the next periodic pass. */
    public Optional<Duration> nextDelay() {
        return Optional.ofNullable(connections)
                .flatMap(poller::nextDelay)
                .or(() -> active.unsettled().isEmpty() ? Optional.empty() : Optional.of(TrafficPoller.INTERVAL));
    }

    /** Samples WireGuard's counters if that is due, and cheaper than the checks that it saves. */
    public void sampleTraffic(WireGuardBackend tunnel) {
        try {
            ifConnected(manager -> poller.poll(tunnel, manager));
        } catch (NetworkConfigException e) {
            // The full pass repairs or reports the interface.
            fullPass.run();
        }
    }

    /** Returns whether the connections rely on samples instead of checks; see {@link ConnectionLoad}. */
    private boolean isBusy() {
        PeerConnectionManager manager = connections;
        return manager != null && manager.isBusy();
    }

    /** Returns whether a peer's connection is being set up or works. */
    public boolean isResponsive(NodeId peer) {
        return active.state(peer)
                .filter(state -> state.phase() != PathPhase.UNREACHABLE)
                .isPresent();
    }

    /** Returns the changes that let WireGuard reach as many peers as possible once the agent has stopped. */
    public List<WireGuardChange> handOver(Netmap netmap) {
        return selector == null ? List.of() : selector.handOver(netmap);
    }

    /** Closes all connections while the interfaces are down, so that peers see this node as unreachable. */
    public void suspend() {
        if (selector != null) {
            selector.retain(peer -> false);
            lazyPeers.suspend();
            selector = null;
            ifConnected(manager -> manager.configure(NodeEndpoints.NONE, Netmap.DEFAULT_MTU, List.of()));
            updateSharedPorts(new SharedPorts(sharedPorts.agentPorts(), Set.of()));
        }
    }

    /**
     * Returns the peers whose path must be selected again.
     *
     * @param isResync whether to include those that need only periodic attention
     */
    public Set<NodeId> takeUnsettled(Netmap netmap, boolean isResync, Instant now) {
        isRotating = netmap.isRotating();
        host.packetQueue().ifPresent(FirstPacketQueue::ensureMonitored);

        Set<NodeId> peers = active.unsettled();
        drain(changed, peers);
        peers.addAll(lazyPeers.takeRequested(netmap, now));
        if (isResync || !peers.isEmpty()) {
            drain(deferred, peers);
        }
        if (isResync) {
            // Samples reveal when a connection goes idle, but not whether its session has been renewed.
            peers.addAll(isBusy() ? active.dueForHandshake(now) : active.peers());
        }
        return peers;
    }

    private static void drain(Set<NodeId> source, Set<NodeId> target) {
        for (NodeId peer : List.copyOf(source)) {
            source.remove(peer);
            target.add(peer);
        }
    }

    /** Returns the agent's own UDP ports, whose packets must bypass the overlay like WireGuard's. */
    public Set<Integer> agentPorts() {
        PeerConnectionManager manager = connections;
        return manager == null
                ? Set.of()
                : Set.copyOf(manager.sharedPorts().agentPorts().values());
    }

    /**
     * Returns the current report.
     *
     * @param mayDefer whether storing a large report may be left to a later call
     */
    public PathReport report(Instant now, boolean mayDefer) {
        PeerConnectionManager manager = selector == null ? null : connections;
        PathReport report = new PathReport(
                manager == null ? List.of() : agentPorts().stream().sorted().toList(),
                manager == null ? List.of() : manager.relayStatus(),
                active.report(),
                sessions.usable(now),
                manager != null && isLazy());
        latest = report;
        boolean defers = mayDefer && report.sessions().size() > MAX_SESSIONS_STORED_AT_ONCE;
        if (!defers && !report.equals(stored)) {
            try {
                settings.savePathReport(report);
            } catch (IOException e) {
                LOGGER.log(
                        Level.WARNING, "Cannot store the state of the peer connections: {0}", FileErrors.describe(e));
            }
            stored = report;
        }
        return report;
    }

    /** Stores the report if a relay's status has changed. Nothing else can change on an idle node. */
    public void reportRelayChange(Instant now) {
        if (relayChanged.getAndSet(false)) {
            var unused = report(now, /* mayDefer= */ false);
        }
    }

    /** Returns the result of the last call to {@link #report}. Thread-safe. */
    public PathReport lastReport() {
        return latest;
    }

    /** See {@link PeerConnectionManager#onAddressChange}. */
    public void onAddressChange(boolean reconnect) {
        ifConnected(manager -> manager.onAddressChange(reconnect));
    }

    /** Shows all peers this node's endpoint. */
    public void announce() {
        ifConnected(PeerConnectionManager::announce);
    }

    /** Checks the relay sessions, because a manager may have failed or restarted. Thread-safe. */
    public void verifyRelays() {
        ifConnected(PeerConnectionManager::verifyRelays);
    }

    private void ifConnected(Consumer<PeerConnectionManager> action) {
        PeerConnectionManager manager = connections;
        if (manager != null) {
            action.accept(manager);
        }
    }

    /** Pings a node through its tunnel. Thread-safe. */
    @Override
    public boolean ping(Address address) {
        return host.ping(address);
    }

    @Override
    public Optional<Address> directAddress(NodeId node) {
        return latest.connection(node).map(PathReport.Connection::endpoint).map(Endpoint::address);
    }

    /** Returns whether this node should use relays, but reaches none. Thread-safe. */
    public boolean lacksRelay() {
        PeerConnectionManager manager = connections;
        return manager != null && RelayStatus.allUnreachable(manager.relayStatus());
    }

    /** Returns this node's WireGuard endpoint as each relay sees it. Thread-safe. */
    public List<Endpoint> reflexiveEndpoints() {
        PeerConnectionManager manager = connections;
        return manager == null
                ? List.of()
                : manager.relayStatus().stream()
                        .map(RelayStatus::reflexive)
                        .filter(Objects::nonNull)
                        .toList();
    }

    @Override
    public void onConnectionChange(NodeId peer, Urgency urgency) {
        if (urgency == Urgency.ROUTINE && !isRotating) {
            deferred.add(peer);
            return;
        }
        changed.add(peer);
        if (urgency == Urgency.IMMEDIATE || isRotating) {
            scheduler.wake();
        } else {
            scheduler.wakeSoon();
        }
    }

    private void onQueuedPacket(Address destination) {
        lazyPeers.request(destination);
        scheduler.wake();
    }

    @Override
    public boolean onUnknownSender(NodeId sender, StunMessage check) {
        boolean isRequested = lazyPeers.request(sender, check);
        if (isRequested) {
            scheduler.wake();
        }
        return isRequested;
    }

    @Override
    public void onPathFailure(NodeId peer) {
        failureListener.accept(peer);
    }

    @Override
    public void onMonitoringChange() {
        scheduler.wakeSoon();
    }

    @Override
    public void onRelayChange() {
        relayChanged.set(true);
        scheduler.wakeSoon();
        relayListener.run();
    }

    public void close() {
        hubs.close();
        ifConnected(PeerConnectionManager::close);
    }
}
