package io.wgfabric.agent.internal.gateway;

import static java.util.stream.Collectors.toMap;

import io.wgfabric.agent.internal.backend.WireGuardBackendFactory;
import io.wgfabric.agent.internal.underlay.EndpointResolver;
import io.wgfabric.agent.internal.underlay.LocalNetworkMonitor;
import io.wgfabric.agent.internal.wireguard.DesiredPeer;
import io.wgfabric.agent.internal.wireguard.DesiredWireGuardState;
import io.wgfabric.agent.internal.wireguard.InterfaceKeyAndPort;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.Reconciler;
import io.wgfabric.agent.internal.wireguard.WireGuardBackend;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.devices.DeviceTunnelOptions;
import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.storage.NodeDataDirectory;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import io.wgfabric.protocol.internal.wire.DeviceKey;
import io.wgfabric.protocol.internal.wire.DeviceStatus;
import io.wgfabric.protocol.internal.wire.GatewayKeys;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.HeartbeatResponse.DeviceEndpoint;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Manages the WireGuard interface through which a gateway node serves devices (clients without an agent). All gateways
 * share one key and have a peer entry for every device, so a device can connect to any of them. Each gateway has routes
 * only to the devices assigned to it. Confined to the reconcile thread unless a method states otherwise.
 */
public final class AgentlessDeviceGateway {
    private static final Logger LOGGER = System.getLogger(AgentlessDeviceGateway.class.getName());
    private static final int KEEPALIVE_SECONDS = 25;

    /** The time allowed for reporting a WireGuard handshake to the managers. */
    private static final Duration REPORT_LAG = Duration.ofSeconds(5);

    /**
     * The last report sent to the managers about a WireGuard client. Holds the reported handshake time and the report's
     * sequence number.
     */
    private record LastReport(@Nullable Instant handshake, long sequence) {}

    private final NodeDataDirectory directory;
    private final IdentityStore.Identity identity;
    private final InstantSource clock;
    private final AtomicReference<@Nullable GatewayKeys> fetched = new AtomicReference<>();
    private volatile Runnable keysListener = () -> {};
    private volatile boolean missingKeys;
    private volatile Map<NodeId, Endpoint> dialTargets = Map.of();
    private volatile Map<NodeId, ObservedPeerState> connectedDevices = Map.of();
    private final EndpointResolver resolver = new EndpointResolver();
    private Set<NodeId> dialed = Set.of();

    /** The only device keys that the interface can have; null if that is unknown. */
    private @Nullable Set<PublicKey> permitted;

    private @Nullable GatewayKeys keys;
    private @Nullable WireGuardBackend tunnel;
    private String loggedError = "";
    private String error = "";

    // This field and the next are confined to the reporter thread.
    private final Map<NodeId, LastReport> lastReports = new HashMap<>();

    private long sequence;

    public AgentlessDeviceGateway(LocalNodeStore store, IdentityStore.Identity identity, InstantSource clock) {
        directory = store.files();
        this.identity = identity;
        this.clock = clock;
        try {
            // The stored keys let a gateway start while no manager is reachable.
            keys = directory.read(NodeDataFileName.GATEWAY_KEYS, GatewayKeys.class);
        } catch (IOException e) {
            String message = "Cannot read the cached WireGuard keys for agentless devices; will ask a manager: {0}";
            LOGGER.log(Level.DEBUG, message, e.getMessage());
        }
    }

    /** Returns the last error of the current reconcile pass, or an empty string. */
    public String error() {
        return error;
    }

    private interface IoAction {
        void run() throws IOException;
    }

    /** Runs an action and returns whether it succeeded. Errors are not thrown, because they must not disrupt the mesh. */
    private boolean runLoggingErrors(IoAction action) {
        try {
            action.run();
            return true;
        } catch (IOException | NetworkConfigException e) {
            String message = "Cannot configure WireGuard for agentless devices: " + e.getMessage();
            LOGGER.log(message.equals(loggedError) ? Level.DEBUG : Level.ERROR, message);
            loggedError = message;
            error = message;
            return false;
        }
    }

    /**
     * Removes stale peers from the WireGuard interface for agentless clients. A peer is stale if it is no longer
     * allowed or needs a new handshake. The interface is deleted if a removed device would otherwise keep its access.
     */
    public void removeStalePeers(Netmap netmap, Member self) {
        GatewaySettings gateways = self.isGateway() ? netmap.gateways() : null;
        GatewayKeys currentKeys = keys;
        if (currentKeys == null) {
            return;
        }
        if (gateways == null) {
            runLoggingErrors(this::tearDown);
            return;
        }
        if (gateways.addresses().isEmpty()) {
            // The imported server still runs. Keep the keys, so that taking over needs no manager.
            runLoggingErrors(() -> {
                if (tunnel(currentKeys).read().main().exists()) {
                    tunnel(currentKeys).tearDown();
                }
            });
            connectedDevices = Map.of();
            return;
        }
        Map<NodeId, Endpoint> targets = dialTargets;
        boolean removed = runLoggingErrors(() -> {
            Map<PublicKey, ObservedPeerState> toRemove =
                    new HashMap<>(tunnel(currentKeys).readPeers().main().peers());
            for (Member device : netmap.devices()) {
                // WireGuard does not initiate a handshake while it has a session, even if the device has moved to
                // another gateway.
                boolean redial = targets.containsKey(device.id()) && !dialed.contains(device.id());
                toRemove.computeIfPresent(
                        device.keys().main(), (key, entry) -> redial && !hasUnreportedHandshake(entry) ? entry : null);
            }
            tunnel(currentKeys)
                    .apply(toRemove.keySet().stream()
                            .<WireGuardChange>map(
                                    key -> new WireGuardChange.RemovePeer(ObservedWireGuardState.MAIN, key))
                            .toList());
            dialed = targets.keySet();
        });
        Set<PublicKey> allowed =
                netmap.devices().stream().map(device -> device.keys().main()).collect(Collectors.toSet());
        boolean keepsRemovedDevice = !removed && (permitted == null || !allowed.containsAll(permitted));
        permitted = !keepsRemovedDevice || runLoggingErrors(this::deleteInterface) ? allowed : null;
    }

    private boolean hasUnreportedHandshake(ObservedPeerState entry) {
        Instant handshake = entry.lastHandshake();
        return handshake != null && handshake.plus(REPORT_LAG).isAfter(clock.instant());
    }

    /** Starts a reconcile pass: stores newly fetched keys, and records whether any are still missing. */
    public void syncKeys(Netmap netmap, Member self) {
        error = "";
        GatewaySettings gateways = netmap.gateways();
        if (gateways == null || !self.isGateway() || identity.interfaceName() == null) {
            missingKeys = false;
            return;
        }
        runLoggingErrors(() -> {
            if (keys != null && !matches(gateways, keys)) {
                tearDown();
            }
            GatewayKeys fetchedKeys = fetched.getAndSet(null);
            if (fetchedKeys != null && matches(gateways, fetchedKeys) && !fetchedKeys.equals(keys)) {
                directory.write(NodeDataFileName.GATEWAY_KEYS, fetchedKeys);
                keys = fetchedKeys;
            }
        });
        missingKeys = keys == null
                || keys.port() != gateways.port()
                || !netmap.devices().stream().map(Member::id).allMatch(byDevice(keys)::containsKey);
    }

    private static Map<NodeId, DeviceKey> byDevice(GatewayKeys keys) {
        return keys.devices().stream().collect(toMap(DeviceKey::device, key -> key, (first, second) -> first));
    }

    /** Configures the WireGuard interface for clients that run no agent. Clients without a known PSK are skipped. */
    public void reconcile(Netmap netmap, Member self, int mtu, LocalNetworkMonitor networks) {
        GatewaySettings gateways = self.isGateway() ? netmap.gateways() : null;
        GatewayKeys currentKeys = keys;
        if (gateways == null || gateways.addresses().isEmpty() || currentKeys == null || !networks.hasHostInterface()) {
            return;
        }
        runLoggingErrors(() -> {
            DesiredWireGuardState desired =
                    networks.restrictToSupported(desired(netmap, self, gateways, currentKeys, mtu));
            WireGuardBackend backend = tunnel(currentKeys);
            ObservedWireGuardState actual = backend.read();
            backend.apply(Reconciler.reconcile(desired, actual, clock.instant()).changes());
            Map<NodeId, ObservedPeerState> connected = new HashMap<>();
            for (Member device : netmap.devices()) {
                ObservedPeerState entry =
                        actual.main().peers().get(device.keys().main());
                if (entry != null && entry.lastHandshake() != null && entry.endpoint() != null) {
                    connected.put(device.id(), entry);
                }
            }
            connectedDevices = connected;
            loggedError = error;
        });
    }

    /**
     * Returns the desired state of the WireGuard interface for agentless clients (devices). Devices whose PSK is not
     * known yet are omitted.
     */
    private DesiredWireGuardState desired(
            Netmap netmap, Member self, GatewaySettings gateways, GatewayKeys currentKeys, int mtu) {
        Map<NodeId, DeviceKey> known = byDevice(currentKeys);
        Map<String, Endpoint> resolved = resolver.resolve(
                known.values().stream()
                        .map(key -> options(key).endpoint())
                        .filter(Objects::nonNull)
                        .collect(Collectors.toSet()),
                clock.instant());
        int lowestMtu = mtu;
        List<Prefix> routed = new ArrayList<>();
        List<DesiredPeer> peers = new ArrayList<>();
        for (Member device : netmap.devices()) {
            boolean assigned = self.id().equals(device.gateway());
            if (assigned) {
                routed.addAll(device.prefixes());
            }
            DeviceKey key = known.get(device.id());
            if (key != null) {
                lowestMtu = Math.min(
                        lowestMtu, Objects.requireNonNullElse(options(key).mtu(), mtu));
                // Gateways share a key, so two that contacted the same device would compete for its session.
                DeviceTunnelOptions options = assigned ? options(key) : DeviceTunnelOptions.DEFAULT;
                Endpoint failover = dialed.contains(device.id()) ? dialTargets.get(device.id()) : null;
                peers.add(
                        failover == null
                                ? peer(device, key, resolved.get(options.endpoint()), options.keepaliveSeconds())
                                : peer(device, key, failover, KEEPALIVE_SECONDS));
            }
        }
        // A route needs a source address of the same address family.
        List<Address> addresses = new ArrayList<>(gateways.addresses());
        self.addresses().stream()
                .filter(own -> gateways.addresses().stream().noneMatch(item -> item.isV4() == own.isV4()))
                .forEach(addresses::add);
        return new DesiredWireGuardState(
                addresses,
                routed,
                lowestMtu,
                new InterfaceKeyAndPort(privateKey(currentKeys), gateways.port()),
                null,
                peers);
    }

    private static DeviceTunnelOptions options(DeviceKey key) {
        return Objects.requireNonNullElse(key.tunnel(), DeviceTunnelOptions.DEFAULT);
    }

    private static DesiredPeer peer(Member device, DeviceKey key, @Nullable Endpoint endpoint, int keepaliveSeconds) {
        Bytes psk = key.presharedKey();
        return new DesiredPeer(
                device.id().text(),
                Set.copyOf(device.prefixes()),
                device.keys().main(),
                null,
                ObservedWireGuardState.MAIN,
                endpoint,
                null,
                keepaliveSeconds,
                psk == null ? PresharedKey.NONE : PresharedKey.of(psk.toArray()),
                null,
                false,
                0,
                0);
    }

    private static PrivateKey privateKey(GatewayKeys keys) {
        return PrivateKey.of(keys.privateKey().toArray());
    }

    private static boolean matches(GatewaySettings gateways, GatewayKeys keys) {
        return privateKey(keys).publicKey().equals(gateways.key());
    }

    private WireGuardBackend tunnel(GatewayKeys currentKeys) {
        if (tunnel == null) {
            tunnel = WireGuardBackendFactory.openForDevices(
                    String.valueOf(identity.interfaceName()),
                    Set.of(privateKey(currentKeys).publicKey()));
        }
        return tunnel;
    }

    /**
     * Deletes the WireGuard interface that serves agentless clients, and its keys.
     *
     * @return the UDP ports of all of this node's WireGuard interfaces, including the deleted one
     */
    public Set<Integer> tearDown() throws IOException {
        Set<Integer> ports = new TreeSet<>(List.of(identity.mainPort(), identity.sparePort()));
        GatewayKeys currentKeys = keys;
        if (currentKeys != null) {
            ports.add(currentKeys.port());
            tunnel(currentKeys).tearDown();
            release();
            directory.delete(NodeDataFileName.GATEWAY_KEYS);
            keys = null;
            connectedDevices = Map.of();
        }
        return ports;
    }

    /** Like {@link #tearDown}, but keeps the keys. */
    public void deleteInterface() {
        GatewayKeys currentKeys = keys;
        if (currentKeys != null) {
            tunnel(currentKeys).tearDown();
            connectedDevices = Map.of();
        }
    }

    /** Stops managing the WireGuard interface that serves agentless clients, without deleting it. */
    public void release() {
        if (tunnel != null) {
            tunnel.release();
            tunnel = null;
        }
    }

    /**
     * Returns whether this gateway still needs keys from a manager. These are its own WireGuard key and its clients'
     * PSKs. Thread-safe.
     */
    public boolean isMissingKeys() {
        return missingKeys;
    }

    /** Sets the keys for tunnels to agentless clients. The next reconcile pass applies them. Thread-safe. */
    public void setKeys(GatewayKeys newKeys) {
        fetched.set(newKeys);
        keysListener.run();
    }

    public void onKeys(Runnable listener) {
        keysListener = listener;
    }

    /** Sets the agentless WireGuard clients with which this node initiates a handshake. Thread-safe. */
    public void setDialTargets(List<DeviceEndpoint> devices) {
        dialTargets = devices.stream()
                .collect(toMap(DeviceEndpoint::device, DeviceEndpoint::endpoint, (first, second) -> first));
    }

    /**
     * Returns the tunnel status of agentless clients (devices). The result goes into the next heartbeat. Devices with a
     * new handshake come first. Called on the reporter thread.
     */
    public List<DeviceStatus> report() {
        Map<NodeId, ObservedPeerState> connected = connectedDevices;
        lastReports.entrySet().removeIf(device -> {
            ObservedPeerState entry = connected.get(device.getKey());
            return entry == null
                    || !Objects.equals(entry.lastHandshake(), device.getValue().handshake());
        });
        List<Map.Entry<NodeId, ObservedPeerState>> due = connected.entrySet().stream()
                .sorted(Comparator.comparingLong(device -> lastReports
                        .getOrDefault(device.getKey(), new LastReport(null, 0))
                        .sequence()))
                .limit(Heartbeat.ForwardingReport.MAX_DEVICES)
                .toList();
        List<DeviceStatus> reports = new ArrayList<>();
        for (Map.Entry<NodeId, ObservedPeerState> device : due) {
            ObservedPeerState entry = device.getValue();
            lastReports.put(device.getKey(), new LastReport(entry.lastHandshake(), ++sequence));
            reports.add(new DeviceStatus(
                    device.getKey(),
                    Objects.requireNonNull(entry.endpoint()),
                    Duration.between(entry.lastHandshake(), clock.instant()).toMillis(),
                    entry.receivedBytes(),
                    entry.sentBytes()));
        }
        return reports;
    }
}
