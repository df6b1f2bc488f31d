package io.wgfabric.agent;

import io.wgfabric.agent.wireguard.ActualNetwork;
import io.wgfabric.agent.wireguard.ActualPeer;
import io.wgfabric.agent.wireguard.Change;
import io.wgfabric.agent.wireguard.DesiredNetwork;
import io.wgfabric.agent.wireguard.DesiredPeer;
import io.wgfabric.agent.wireguard.PlaneKey;
import io.wgfabric.agent.wireguard.PresharedKey;
import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.agent.wireguard.Reconciler;
import io.wgfabric.agent.wireguard.Tunnel;
import io.wgfabric.agent.wireguard.TunnelException;
import io.wgfabric.agent.wireguard.Tunnels;
import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.GatewaySettings;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.PublicKey;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import io.wgfabric.core.wire.DeviceMessages.DeviceKey;
import io.wgfabric.core.wire.DeviceMessages.GatewayKeys;
import io.wgfabric.core.wire.DeviceReport;
import io.wgfabric.core.wire.Heartbeat;
import io.wgfabric.core.wire.HeartbeatResponse;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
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
 * Keeps the interface for devices while this node is a gateway. Every gateway has the same key and an entry for every
 * device, so a device can shake hands with any of them; it has routes only to those that it carries. The reconciling
 * thread uses it, unless a method says otherwise.
 */
final class Gateway {
    /** The key file, by which a gateway starts without a manager. */
    static final String FILE = "gateway.json";

    private static final Logger LOGGER = System.getLogger(Gateway.class.getName());
    private static final int CALL_KEEPALIVE_SECONDS = 25;

    /** The age up to which a handshake may be one that the managers have not heard of yet. */
    private static final Duration UNTOLD = Duration.ofSeconds(5);

    /** The handshake of a device that was last reported, and the number of that report. */
    private record Told(@Nullable Instant handshake, long turn) {}

    private final NodeStore store;
    private final NodeStore.Identity identity;
    private final AtomicReference<@Nullable GatewayKeys> fetched = new AtomicReference<>();
    private volatile Runnable learned = () -> {};
    private volatile boolean lacksKeys;
    private volatile Map<NodeId, Endpoint> calls = Map.of();
    private volatile Map<NodeId, ActualPeer> entries = Map.of();
    private Set<NodeId> called = Set.of();
    private @Nullable GatewayKeys keys;
    private @Nullable Tunnel tunnel;
    private String problem = "";

    /** This field and the next one are used by the talking thread alone. */
    private final Map<NodeId, Told> told = new HashMap<>();

    private long turn;

    Gateway(NodeStore store, NodeStore.Identity identity) {
        this.store = store;
        this.identity = identity;
        try {
            keys = store.read(FILE, GatewayKeys.class);
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "no keys for devices are stored: {0}", e.getMessage());
        }
    }

    private interface Step {
        void take() throws IOException;
    }

    /** Takes a step whose failure is logged once and does not hold up the mesh. */
    private void attempt(Step step) {
        try {
            step.take();
        } catch (IOException | TunnelException e) {
            String why = "this gateway does not serve devices: " + e.getMessage();
            LOGGER.log(why.equals(problem) ? Level.DEBUG : Level.ERROR, why);
            problem = why;
        }
    }

    /**
     * Removes the entries that the configuration does not allow any more, before the packet filter forgets those
     * devices. A device that is to be called loses its entry too, and gets a fresh one.
     */
    void dismiss(Netmap netmap, Member self) {
        GatewaySettings shared = self.isGateway() ? netmap.gateways() : null;
        GatewayKeys have = keys;
        if (have == null) {
            return;
        }
        if (shared == null || !isOf(shared, have)) {
            attempt(this::leave);
            return;
        }
        Map<NodeId, Endpoint> now = calls;
        attempt(() -> {
            Map<PublicKey, ActualPeer> going =
                    new HashMap<>(tunnel(have).read().main().peers());
            for (Member device : netmap.devices()) {
                // WireGuard begins no handshake while it has a session, though the device has left that one for another
                // gateway.
                boolean anew = now.containsKey(device.id()) && !called.contains(device.id());
                going.computeIfPresent(device.keys().main(), (key, entry) -> anew && !isUntold(entry) ? entry : null);
            }
            tunnel(have)
                    .apply(going.keySet().stream()
                            .<Change>map(key -> new Change.RemovePeer(ActualNetwork.MAIN, key))
                            .toList());
            called = now.keySet();
        });
    }

    private static boolean isUntold(ActualPeer entry) {
        Instant handshake = entry.lastHandshake();
        return handshake != null && handshake.plus(UNTOLD).isAfter(Instant.now());
    }

    /** Brings the interface to what the configuration says, as far as the keys for that are here. */
    void keep(Netmap netmap, Member self, int mtu, LocalNetworks networks) {
        GatewaySettings shared = netmap.gateways();
        if (shared == null || !self.isGateway() || !networks.isHere()) {
            lacksKeys = false;
            return;
        }
        attempt(() -> {
            GatewayKeys fresh = fetched.getAndSet(null);
            if (fresh != null && isOf(shared, fresh) && !fresh.equals(keys)) {
                store.write(FILE, fresh);
                keys = fresh;
            }
            GatewayKeys have = keys;
            if (have == null) {
                lacksKeys = true;
                return;
            }
            DesiredNetwork desired = networks.usable(desired(netmap, self, shared, have, mtu));
            lacksKeys = desired.peers().size() < netmap.devices().size() || have.port() != shared.port();
            ActualNetwork actual = tunnel(have).read();
            tunnel(have)
                    .apply(Reconciler.reconcile(desired, actual, Instant.now()).changes());
            Map<NodeId, ActualPeer> met = new HashMap<>();
            for (Member device : netmap.devices()) {
                ActualPeer entry = actual.main().peers().get(device.keys().main());
                if (entry != null && entry.lastHandshake() != null && entry.endpoint() != null) {
                    met.put(device.id(), entry);
                }
            }
            entries = met;
            problem = "";
        });
    }

    /** Returns the desired interface. A device whose pre-shared key is not known yet gets no entry. */
    private DesiredNetwork desired(Netmap netmap, Member self, GatewaySettings shared, GatewayKeys have, int mtu) {
        Map<NodeId, PresharedKey> preshared = new HashMap<>();
        for (DeviceKey each : have.devices()) {
            Bytes key = each.presharedKey();
            preshared.put(each.device(), key == null ? PresharedKey.NONE : PresharedKey.of(key.toArray()));
        }
        List<Prefix> routed = new ArrayList<>();
        List<DesiredPeer> peers = new ArrayList<>();
        for (Member device : netmap.devices()) {
            if (self.id().equals(device.gateway())) {
                routed.addAll(device.prefixes());
            }
            PresharedKey key = preshared.get(device.id());
            Endpoint call = called.contains(device.id()) ? calls.get(device.id()) : null;
            if (key != null) {
                peers.add(new DesiredPeer(
                        device.id().text(),
                        Set.copyOf(device.prefixes()),
                        device.keys().main(),
                        null,
                        ActualNetwork.MAIN,
                        call != null,
                        call,
                        null,
                        CALL_KEEPALIVE_SECONDS,
                        key,
                        null));
            }
        }
        // A route needs a source of its family.
        List<Address> addresses = new ArrayList<>(shared.addresses());
        self.addresses().stream()
                .filter(own -> shared.addresses().stream().noneMatch(each -> each.isV4() == own.isV4()))
                .forEach(addresses::add);
        return new DesiredNetwork(addresses, routed, mtu, new PlaneKey(privateKey(have), shared.port()), null, peers);
    }

    private static PrivateKey privateKey(GatewayKeys keys) {
        return PrivateKey.of(keys.privateKey().toArray());
    }

    private static boolean isOf(GatewaySettings shared, GatewayKeys keys) {
        return privateKey(keys).publicKey().equals(shared.key());
    }

    private Tunnel tunnel(GatewayKeys have) {
        if (tunnel == null) {
            tunnel = Tunnels.openForDevices(
                    String.valueOf(identity.interfaceName()),
                    Set.of(privateKey(have).publicKey()));
        }
        return tunnel;
    }

    /** Removes the interface and its keys. Returns all UDP ports from which this node's WireGuard has sent. */
    Set<Integer> leave() throws IOException {
        Set<Integer> ports = new TreeSet<>(List.of(identity.mainPort(), identity.sparePort()));
        GatewayKeys have = keys;
        if (have != null) {
            ports.add(have.port());
            tunnel(have).tearDown();
            release();
            store.delete(FILE);
            keys = null;
            entries = Map.of();
        }
        return ports;
    }

    /** Stops watching the interface; it stays. */
    void release() {
        if (tunnel != null) {
            tunnel.release();
            tunnel = null;
        }
    }

    /** Whether a manager has to be asked for keys. Any thread may ask. */
    boolean lacksKeys() {
        return lacksKeys;
    }

    /** Takes the keys that a manager gave, on any thread. */
    void learn(GatewayKeys given) {
        fetched.set(given);
        learned.run();
    }

    /** @param listener runs when a manager has given keys */
    void onKeys(Runnable listener) {
        learned = listener;
    }

    /** Sets the devices with which this gateway begins a handshake, on any thread. */
    void call(List<HeartbeatResponse.DeviceEndpoint> devices) {
        calls = devices.stream()
                .collect(Collectors.toMap(
                        HeartbeatResponse.DeviceEndpoint::device,
                        HeartbeatResponse.DeviceEndpoint::endpoint,
                        (one, other) -> one));
    }

    /**
     * Returns the reports for the next heartbeat, on the talking thread: new handshakes first, then those that waited
     * longest.
     */
    List<DeviceReport> report() {
        Map<NodeId, ActualPeer> met = entries;
        told.entrySet().removeIf(each -> {
            ActualPeer entry = met.get(each.getKey());
            return entry == null
                    || !Objects.equals(entry.lastHandshake(), each.getValue().handshake());
        });
        List<Map.Entry<NodeId, ActualPeer>> due = met.entrySet().stream()
                .sorted(Comparator.comparingLong(each ->
                        told.getOrDefault(each.getKey(), new Told(null, 0)).turn()))
                .limit(Heartbeat.ForwardingReport.MAX_DEVICES)
                .toList();
        List<DeviceReport> reports = new ArrayList<>();
        for (Map.Entry<NodeId, ActualPeer> each : due) {
            ActualPeer entry = each.getValue();
            told.put(each.getKey(), new Told(entry.lastHandshake(), ++turn));
            reports.add(new DeviceReport(
                    each.getKey(),
                    Objects.requireNonNull(entry.endpoint()),
                    Duration.between(entry.lastHandshake(), Instant.now()).toMillis(),
                    entry.receivedBytes(),
                    entry.sentBytes()));
        }
        return reports;
    }
}
