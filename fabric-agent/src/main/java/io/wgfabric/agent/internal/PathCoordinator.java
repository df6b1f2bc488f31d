package io.wgfabric.agent.internal;

import io.wgfabric.agent.internal.host.HostNetwork;
import io.wgfabric.agent.internal.host.PortSharing;
import io.wgfabric.agent.internal.paths.PathReport;
import io.wgfabric.agent.internal.paths.PathSelector;
import io.wgfabric.agent.internal.paths.PeerConnectionManager;
import io.wgfabric.agent.internal.relay.RelayStatus;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.wire.HeartbeatResponse;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects path selection to the rest of the agent. It sets up on-demand connections where the host supports them, turns
 * their changes into reconcile passes, and stores the {@link PathReport}. Confined to the reconcile thread unless a
 * method states otherwise.
 */
final class PathCoordinator implements PeerConnectionManager.Listener {
    private static final Logger LOGGER = System.getLogger(PathCoordinator.class.getName());

    private final NodeId self;
    private final HostSettingsStore settings;
    private final ControlPlaneClient client;
    private final HostNetwork host;
    private final ReconcileScheduler scheduler;
    private final PathSelector selector;
    private final Set<NodeId> changed = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean relayChanged = new AtomicBoolean();
    private volatile Runnable fullPass = () -> {};
    private volatile Runnable relayListener = () -> {};
    private volatile @Nullable PeerConnectionManager connections;
    private volatile boolean onDemand;
    private volatile boolean isRotating;

    /** The report in the data directory; null if there is none. */
    private @Nullable PathReport stored;

    private boolean isFirstPass = true;
    private String lastError = "";

    /** @param localManager the {@code HOST:PORT} of the manager in this process, or null */
    PathCoordinator(
            NodeId self,
            HostSettingsStore settings,
            ControlPlaneClient client,
            HostNetwork host,
            ReconcileScheduler scheduler,
            @Nullable String localManager) {
        this.self = self;
        this.settings = settings;
        this.client = client;
        this.host = host;
        this.scheduler = scheduler;
        // A node that awaits approval has no pass yet. Its peers must not take it for an older agent.
        onDemand = host.portSharing() != PortSharing.NONE;
        stored = settings.pathReport().orElse(null);
        selector = new PathSelector(
                stored == null ? PathReport.INITIAL : stored, localManager, host::ping, () -> fullPass.run());
    }

    /** Sets the action that requests a full reconcile pass. */
    void onFullPassNeeded(Runnable action) {
        fullPass = action;
    }

    /** Sets the listener that runs, on any thread, when {@link #reflexiveEndpoints} may have changed. */
    void onRelayChange(Runnable listener) {
        relayListener = listener;
    }

    PathSelector selector() {
        return selector;
    }

    /** Connects on demand if the host lets the agent share WireGuard's ports. Call it before a full selection. */
    void prepare(PathSelector.Input input) throws IOException {
        if (isFirstPass && stored == null && input.actual().main().publicKey() != null) {
            // An older agent has set up the interface. Keep its paths until a manager reports which peers are upgraded.
            var unused = selector.setStaticPeers(null);
        }
        isFirstPass = false;
        PortSharing sharing = host.portSharing();
        if (sharing == PortSharing.NONE) {
            return;
        }
        PeerConnectionManager manager = connections;
        if (manager != null && !manager.serves(input.self().endpoints())) {
            // Every path, NAT mapping and relay session belongs to the old ports.
            suspend();
            connections = null;
            manager.close();
            manager = null;
        }
        if (manager == null) {
            manager = PeerConnectionManager.start(self, input.self().endpoints(), sharing, client, this);
            connections = manager;
        }
        String error = host.sharePorts(manager.sharedPorts());
        if (!error.isEmpty() && !error.equals(lastError)) {
            LOGGER.log(
                    Level.WARNING,
                    "Cannot connect on demand or use relays; keeping a permanent tunnel to each peer: {0}",
                    error);
        }
        lastError = error;
        onDemand = error.isEmpty();
        selector.setConnections(onDemand ? manager : null);
    }

    /** Closes all connections while the interfaces are down, so that peers see this node as unreachable. */
    void suspend() {
        selector.setConnections(null);
    }

    /** Returns the peers whose path must be selected again. */
    Set<NodeId> takeUnsettled(Netmap netmap) {
        isRotating = netmap.isRotating();
        Set<NodeId> peers = selector.unsettled();
        for (NodeId peer : List.copyOf(changed)) {
            changed.remove(peer);
            peers.add(peer);
        }
        return peers;
    }

    /** Returns the agent's own UDP ports, whose packets must bypass the overlay like WireGuard's. */
    Set<Integer> agentPorts() {
        PeerConnectionManager manager = connections;
        return manager == null ? Set.of() : Set.copyOf(manager.sharedPorts().values());
    }

    /** Stores the current report if it has changed, and returns it. */
    PathReport report(Instant now) {
        PathReport report = selector.report(now);
        if (!report.equals(stored)) {
            try {
                settings.savePathReport(report);
            } catch (IOException e) {
                LOGGER.log(Level.WARNING, "Cannot store the state of the peer connections: {0}", e.getMessage());
            }
            stored = report;
        }
        return report;
    }

    /** Stores the report if a relay's status has changed. Nothing else can change on an idle node. */
    void reportRelayChange(Instant now) {
        if (relayChanged.getAndSet(false)) {
            var unused = report(now);
        }
    }

    void onAddressChange() {
        ifConnected(PeerConnectionManager::onAddressChange);
    }

    /** Shows all peers this node's endpoint. */
    void announce() {
        ifConnected(PeerConnectionManager::announce);
    }

    /** Checks the relay sessions, because a manager may have failed or restarted. Thread-safe. */
    void verifyRelays() {
        ifConnected(PeerConnectionManager::verifyRelays);
    }

    private void ifConnected(Consumer<PeerConnectionManager> action) {
        PeerConnectionManager manager = connections;
        if (manager != null) {
            action.accept(manager);
        }
    }

    /** Pings a node through its tunnel. Thread-safe. */
    boolean ping(Address address) {
        return host.ping(address);
    }

    /** Returns whether this node connects on demand. Thread-safe. */
    boolean isOnDemand() {
        return onDemand;
    }

    /** Applies a manager's list of static peers, which is null if the cluster has no on-demand connections. Thread-safe. */
    void setStaticPeers(HeartbeatResponse.@Nullable StaticPeers peers) {
        boolean replaces = peers == null || peers.complete();
        List<NodeId> nodes = peers == null ? null : peers.nodes();
        if (replaces ? selector.setStaticPeers(nodes) : selector.addStaticPeers(Objects.requireNonNull(nodes))) {
            fullPass.run();
        }
    }

    /** Returns whether this node should use relays, but reaches none. Thread-safe. */
    boolean lacksRelay() {
        PeerConnectionManager manager = connections;
        return manager != null && RelayStatus.allUnreachable(manager.relayStatus());
    }

    /** Returns this node's WireGuard endpoint as each relay sees it. Thread-safe. */
    List<Endpoint> reflexiveEndpoints() {
        PeerConnectionManager manager = connections;
        return manager == null
                ? List.of()
                : manager.relayStatus().stream()
                        .map(RelayStatus::reflexive)
                        .filter(Objects::nonNull)
                        .toList();
    }

    @Override
    public void onConnectionChange(NodeId peer, boolean urgent) {
        changed.add(peer);
        if (urgent || isRotating) {
            scheduler.wake();
        } else {
            scheduler.wakeSoon();
        }
    }

    @Override
    public void onRelayChange() {
        relayChanged.set(true);
        scheduler.wakeSoon();
        relayListener.run();
    }

    void close() {
        selector.close();
        ifConnected(PeerConnectionManager::close);
    }
}
