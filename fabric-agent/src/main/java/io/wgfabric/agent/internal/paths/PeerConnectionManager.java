package io.wgfabric.agent.internal.paths;

import io.netty.buffer.ByteBuf;
import io.wgfabric.agent.internal.firewall.SharedPorts;
import io.wgfabric.agent.internal.host.PortSharing;
import io.wgfabric.agent.internal.relay.RelayAddress;
import io.wgfabric.agent.internal.relay.RelayClient;
import io.wgfabric.agent.internal.relay.RelayStatus;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.PeerTraffic;
import io.wgfabric.agent.internal.wireguard.WireGuardMessageType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.relay.CheckEnvelope;
import io.wgfabric.protocol.internal.relay.RelayFrame;
import io.wgfabric.protocol.internal.relay.RelayKeepalive;
import io.wgfabric.protocol.internal.relay.StunMessage;
import io.wgfabric.protocol.internal.udp.RoundTripEstimator;
import io.wgfabric.protocol.internal.udp.UdpEventLoop;
import io.wgfabric.protocol.internal.udp.UdpSocket;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.math.BigInteger;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs the on-demand connections to all peers, and the relay client, on one event loop.
 *
 * <p>Each connection has a loopback socket, its <em>proxy</em>, which is WireGuard's endpoint for the peer unless the
 * path is direct. The first packet of an idle tunnel thus arrives here, and so does all relayed traffic.
 *
 * <p>A path change flows in one direction: the event loop publishes a {@link ConnectionSnapshot} and notifies the
 * {@link Listener}, and the reconcile thread sets WireGuard's endpoint from that snapshot.
 *
 * <p>Thread-safe, except that {@link #update} and {@link #retain} are confined to the reconcile thread.
 */
public final class PeerConnectionManager implements AutoCloseable {
    private static final Logger LOGGER = System.getLogger(PeerConnectionManager.class.getName());
    private static final String THREAD_NAME = "fabric-paths";

    /** The proxies share one port, and have random addresses in this range. It is too large for a local user to occupy. */
    private static final Prefix PROXY_ADDRESSES = Prefix.parse("127.64.0.0/10");

    private static final Address LOOPBACK = Address.parse("127.0.0.1");

    /** The unanswered rounds of checks that raise doubts about the relays too. */
    private static final int VERIFY_RELAYS_AFTER = 4;

    /** The time that a starting agent has to reach a relay before it opens its NAT for all peers. */
    private static final long FIRST_ANNOUNCEMENT_MILLIS = 3_000;

    /** Keeps a peer that sends from ever new ports from causing one reconcile pass after another. */
    private static final long MIN_CORRECTION_INTERVAL_MILLIS = 1_000;

    /** How long the packets from a peer's previous endpoint are diverted. Covers the queues of a slow path. */
    private static final long DRAIN_MILLIS = 5_000;

    /** The most endpoints of a peer for which the local address is remembered. */
    private static final int MAX_REPLY_SOCKETS = 32;

    /** The most packets that all connections hold together. */
    private static final int MAX_HELD_PACKETS = 4_096;

    /** How soon a reconcile pass must follow a change of a connection. */
    public enum Urgency {
        /** Packets are lost until WireGuard is reconfigured. */
        IMMEDIATE,
        /** Only a pass can tell whether WireGuard agrees with the connection. */
        SOON,
        /**
         * No packet waits for the pass, because WireGuard moves to a direct path by itself. Such changes are left to the next
         * resync: even a pass for one peer has WireGuard list all of them, which costs more than waking the pair.
         */
        ROUTINE
    }

    /** Receives changes on the event loop, so it must not block. */
    public interface Listener {
        void onConnectionChange(NodeId peer, Urgency urgency);

        /** Reports that a peer has stopped answering its checks. */
        void onPathFailure(NodeId peer);

        /** Reports that the {@link TrafficPoller} may have to start. */
        void onMonitoringChange();

        void onRelayChange();

        /** Reports a check from a node that has no connection. Returns whether a pass will create one. */
        boolean onUnknownSender(NodeId sender, StunMessage check);
    }

    /**
     * The desired configuration of one connection, and WireGuard's current entry for its peer.
     *
     * @param time when the entry was read
     */
    record Update(
            NodeId peer,
            PeerConnection.Config config,
            @Nullable ObservedPeerState entry,
            Instant time) {}

    private final NodeId self;
    private final Listener listener;
    private final PortSharing sharing;
    private final UdpEventLoop loop;
    private final Set<Integer> reservedPorts;
    private final Map<InterfaceSlot, Slot> slots = new EnumMap<>(InterfaceSlot.class);
    private final ConnectionLoad load =
            new ConnectionLoad(() -> slot(InterfaceSlot.MAIN).peers().size(), this::onMonitoringChange);
    private final RoundTripEstimator roundTrips = new RoundTripEstimator();
    private final RelayClient relays;
    private final UdpEventLoop.Timer announcements;
    private final Semaphore holdBudget = new Semaphore(MAX_HELD_PACKETS);
    private final HeldChecks heldChecks = new HeldChecks();
    private final List<Peer> uncommitted = new ArrayList<>();

    private final Set<Endpoint> draining = ConcurrentHashMap.newKeySet();

    /** The endpoint that each peer has drained last. The host keeps diverting it until a pass has removed the rule. */
    private final Map<Endpoint, Peer> drained = new HashMap<>();

    private volatile List<RelayStatus> relayStatus = List.of();
    private volatile String lastError = "";
    private List<RelayAddress> desiredRelays = List.of();
    private int proxyPort;
    private int interfaceMtu = Netmap.DEFAULT_MTU;
    private boolean isBehindNat;

    /** The time from which having no relay is a failure, rather than a part of starting. */
    private long relaysDueAt = UdpEventLoop.nowMillis() + RelayKeepalive.REFRESH_INTERVAL_MILLIS;

    /**
     * The connections of one WireGuard interface.
     *
     * @param peers the event loop's index, keyed by {@link RelayFrame#bits}
     * @param handles the reconcile thread's index. The event loop adds to it only while that thread waits
     */
    private record Slot(
            InterfaceSlot id,
            InetSocketAddress wireGuard,
            SharedPort port,
            Map<Long, Peer> peers,
            Map<NodeId, Peer> handles) {
        boolean isConfigured(Update update) {
            Peer peer = handles.get(update.peer());
            return peer != null && peer.connection.config().equals(update.config());
        }
    }

    private PeerConnectionManager(
            NodeId self,
            NodeEndpoints ports,
            PortSharing sharing,
            ControlPlaneClient client,
            Listener listener,
            UdpEventLoop loop)
            throws IOException {
        this.self = self;
        this.listener = listener;
        this.loop = loop;
        this.sharing = sharing;
        reservedPorts = Set.of(ports.mainPort(), ports.sparePort());
        for (InterfaceSlot id : InterfaceSlot.values()) {
            InetSocketAddress wireGuard = new Endpoint(LOOPBACK, ports.port(id)).toSocketAddress();
            UdpSocket.Receiver receiver = (socket, datagram, sender) -> onDatagram(id, socket, datagram, sender);
            UdpSocket socket = sharing == PortSharing.FORWARDED
                    ? UdpSocket.through(loop, wireGuard, receiver)
                    : SharedPort.bind(loop, null, 0, reservedPorts, receiver);
            socket.setMinBatchBytes(sharing == PortSharing.TRANSLATED ? SharedPorts.MIN_BATCH_BYTES : 0);
            slots.put(
                    id,
                    new Slot(id, wireGuard, new SharedPort(loop, socket, receiver), new HashMap<>(), new HashMap<>()));
        }
        relays = new RelayClient(
                self, loop, slot(InterfaceSlot.MAIN).port().wildcard(), client, roundTrips, new RelayListener());
        announcements = loop.newTimer(this::announceWithoutRelays);
        announcements.schedule(FIRST_ANNOUNCEMENT_MILLIS);
    }

    /**
     * Opens the sockets. They are useful only once the host shares WireGuard's ports with them.
     *
     * @param ports this node's WireGuard ports
     */
    public static PeerConnectionManager start(
            NodeId self, NodeEndpoints ports, PortSharing sharing, ControlPlaneClient client, Listener listener)
            throws IOException {
        // Only a host's own sockets need the native transport, to send probes that must not be fragmented.
        UdpEventLoop loop = sharing == PortSharing.FORWARDED
                ? UdpEventLoop.withoutWarnings(THREAD_NAME)
                : new UdpEventLoop(THREAD_NAME);
        boolean started = false;
        try {
            var manager = loop.call(() -> new PeerConnectionManager(self, ports, sharing, client, listener, loop));
            started = true;
            return manager;
        } finally {
            if (!started) {
                loop.close();
            }
        }
    }

    /** Returns whether this instance was started for the given WireGuard ports. */
    public boolean serves(NodeEndpoints ports) {
        return slots.values().stream().allMatch(slot -> slot.wireGuard().getPort() == ports.port(slot.id()));
    }

    /** Returns the datagrams at WireGuard's ports that the host must deliver to the agent. */
    public SharedPorts sharedPorts() {
        Map<Integer, Integer> ports = slots.values().stream()
                .collect(Collectors.toUnmodifiableMap(
                        slot -> slot.wireGuard().getPort(),
                        slot -> slot.port().wildcard().port()));
        return new SharedPorts(ports, draining);
    }

    /** Returns why the last connection that could not be created failed. */
    String lastError() {
        return lastError;
    }

    public List<RelayStatus> relayStatus() {
        return relayStatus;
    }

    /** Verifies the relay sessions, because a manager has failed or restarted. */
    public void verifyRelays() {
        loop.execute(relays::verify);
    }

    /**
     * Checks all paths in use again, because this host's addresses have changed.
     *
     * @param reconnect whether TCP connections to the managers have lost one of their two addresses
     */
    public void onAddressChange(boolean reconnect) {
        loop.execute(() -> {
            if (reconnect) {
                relays.reconnect();
            } else {
                relays.verify();
            }
            forEachConnection(connection -> connection.handle(new PathEvent.NetworkChanged()));
        });
    }

    /** Sends one check to every peer, from which it learns this node's endpoint. */
    public void announce() {
        loop.execute(() -> slot(InterfaceSlot.MAIN).peers().values().forEach(peer -> peer.connection.announce()));
    }

    boolean isBusy() {
        return load.isBusy();
    }

    private void onMonitoringChange() {
        forEachConnection(PeerConnection::scheduleTimer);
        listener.onMonitoringChange();
    }

    /** @param sample the counters of the main interface's peers, where they may have changed */
    void onTrafficSample(Map<PublicKey, PeerTraffic> sample) {
        loop.execute(() -> distribute(sample));
    }

    private void distribute(Map<PublicKey, PeerTraffic> sample) {
        for (Peer peer : slot(InterfaceSlot.MAIN).peers().values()) {
            if (peer.connection.onTrafficSample(
                    sample.get(peer.connection.config().peerKey()))) {
                listener.onConnectionChange(peer.node, peer.routineUrgency());
            }
        }
    }

    void configure(NodeEndpoints endpoints, int mtu, List<RelayAddress> relayAddresses) {
        loop.execute(() -> {
            if (mtu != interfaceMtu) {
                interfaceMtu = mtu;
                forEachConnection(connection -> connection.handle(new PathEvent.NetworkChanged()));
            }
            isBehindNat = endpoints.reflexive() != null;
            slots.values().forEach(slot -> slot.port().setAddresses(endpoints.addresses()));
            desiredRelays = relayAddresses;
            if (relayAddresses.isEmpty()) {
                relays.setRelays(relayAddresses);
            }
        });
    }

    /**
     * Creates or updates connections, and returns their latest snapshots. A peer is omitted if its connection cannot be
     * created; see {@link #lastError}.
     *
     * <p>This waits for the event loop only if a connection is new or its configuration has changed, because it must have
     * its proxy and keys before WireGuard sends to it. Otherwise, the snapshots may not reflect the observations yet, and
     * the listener reports their effect.
     */
    Map<NodeId, ConnectionSnapshot> update(InterfaceSlot id, List<Update> updates) {
        Slot slot = slot(id);
        if (!updates.stream().allMatch(slot::isConfigured)) {
            var unused = loop.call(() -> {
                for (Update update : updates) {
                    applyUpdate(slot, update);
                }
                return slot;
            });
        } else if (!updates.isEmpty()) {
            loop.execute(() -> updates.forEach(
                    update -> Objects.requireNonNull(slot.peers().get(RelayFrame.bits(update.peer())))
                            .observe(update.entry(), update.time())));
        }
        return updates.stream()
                .filter(update -> slot.handles().containsKey(update.peer()))
                .collect(Collectors.toMap(
                        Update::peer,
                        update -> Objects.requireNonNull(slot.handles().get(update.peer())).snapshot));
    }

    /** A connection with new keys ignores checks until {@link #commit}, because WireGuard would drop their initiations. */
    private void applyUpdate(Slot slot, Update update) {
        long bits = RelayFrame.bits(update.peer());
        Peer peer = slot.peers().get(bits);
        if (peer == null) {
            try {
                peer = new Peer(slot, update.peer(), bits, update.config());
            } catch (IOException e) {
                lastError = "cannot open a local UDP socket for the connection to node " + update.peer() + ": "
                        + e.getMessage();
                return;
            }
            slot.peers().put(bits, peer);
            slot.handles().put(update.peer(), peer);
        }
        if (!peer.isCommitted || !peer.connection.config().hasSameKeys(update.config())) {
            peer.isCommitted = false;
            uncommitted.add(peer);
        }
        peer.observe(update.entry(), update.time());
        peer.connection.configure(update.config());
    }

    /**
     * Confirms that WireGuard has the keys of all connections. New relays are contacted only now, because their TLS
     * handshake would slow down the start of the tunnels.
     */
    void commit() {
        loop.execute(() -> {
            uncommitted.forEach(peer -> peer.isCommitted = true);
            heldChecks.expire(UdpEventLoop.nowMillis());
            uncommitted.forEach(peer -> heldChecks.release(peer.node));
            uncommitted.clear();
            relays.setRelays(desiredRelays);
        });
    }

    /** Closes the connections to all peers that do not match. */
    void retain(InterfaceSlot id, Predicate<NodeId> keep) {
        Map<NodeId, Peer> handles = slot(id).handles();
        for (Peer peer : List.copyOf(handles.values())) {
            if (!keep.test(peer.node)) {
                handles.remove(peer.node);
                loop.execute(peer::close);
            }
        }
    }

    /** Returns the endpoint at which each peer that is not relayed should be reachable without this agent. */
    Map<NodeId, Endpoint> unassistedEndpoints() {
        return loop.call(() -> {
            Map<NodeId, Endpoint> endpoints = new HashMap<>();
            for (Peer peer : slot(InterfaceSlot.MAIN).peers().values()) {
                NetworkPath.Direct path = peer.connection.unverifiedPath();
                if (path != null && peer.connection.state().phase() != PathPhase.RELAYED) {
                    endpoints.put(peer.node, path.endpoint());
                }
            }
            return endpoints;
        });
    }

    @Override
    public void close() {
        loop.execute(() -> relays.setRelays(List.of()));
        loop.close();
    }

    private UdpSocket bindProxy(UdpSocket.Receiver receiver) throws IOException {
        if (sharing == PortSharing.FORWARDED) {
            // A userspace peer also runs on macOS, which has only one loopback address.
            return UdpSocket.bind(loop, new InetSocketAddress(LOOPBACK.toInetAddress(), 0), receiver);
        }
        int offset = ThreadLocalRandom.current().nextInt(PROXY_ADDRESSES.size().intValueExact());
        Address address = PROXY_ADDRESSES.at(BigInteger.valueOf(offset));
        UdpSocket proxy = SharedPort.bind(loop, address.toInetAddress(), proxyPort, reservedPorts, receiver);
        proxyPort = proxy.port();
        return proxy;
    }

    private Slot slot(InterfaceSlot id) {
        return Objects.requireNonNull(slots.get(id));
    }

    private void forEachConnection(Consumer<PeerConnection> action) {
        slots.values().forEach(slot -> slot.peers().values().forEach(peer -> action.accept(peer.connection)));
    }

    /**
     * Without a relay, no peer can ask this node to open its NAT or stateful firewall. It then keeps it open for all of
     * them. A firewall cannot be detected, so a node without a NAT does the same once the relays are overdue.
     */
    private void announceWithoutRelays() {
        boolean overdue = !relays.status().isEmpty() && UdpEventLoop.nowMillis() >= relaysDueAt;
        if ((isBehindNat || overdue) && relays.connected().isEmpty()) {
            announce();
        }
        announcements.schedule(RelayKeepalive.REFRESH_INTERVAL_MILLIS);
    }

    private void onDatagram(InterfaceSlot id, UdpSocket socket, ByteBuf datagram, InetSocketAddress sender) {
        if (RelayFrame.isValid(datagram)) {
            relays.onFrame(datagram, sender);
            return;
        }
        StunMessage check = CheckEnvelope.unwrap(datagram).orElse(null);
        if (check != null) {
            NodeId node = ConnectivityCheck.claimedSender(check, self).orElse(null);
            if (node != null) {
                dispatch(id, node, check, peer -> peer.onDirectMessage(check, socket, sender));
            }
        } else if (WireGuardMessageType.of(datagram) != WireGuardMessageType.NONE) {
            Optional.ofNullable(drained.get(Endpoint.of(sender)))
                    .ifPresent(peer -> peer.connection.onRelayedPacket(datagram));
        } else {
            StunMessage.parse(datagram).ifPresent(message -> relays.onStunMessage(message, sender));
        }
    }

    /** Passes a check to its sender's connection, if necessary after that has been created. */
    private void dispatch(InterfaceSlot id, NodeId sender, StunMessage check, Consumer<Peer> handler) {
        if (!tryDispatch(id, sender, handler) && id == InterfaceSlot.MAIN && listener.onUnknownSender(sender, check)) {
            heldChecks.add(sender, () -> tryDispatch(id, sender, handler), UdpEventLoop.nowMillis());
        }
    }

    private boolean tryDispatch(InterfaceSlot id, NodeId sender, Consumer<Peer> handler) {
        Peer peer = slot(id).peers().get(RelayFrame.bits(sender));
        if (peer == null || !peer.isCommitted) {
            return false;
        }
        handler.accept(peer);
        return true;
    }

    private final class RelayListener implements RelayClient.Listener {
        @Override
        public void onFrame(NodeId relay, ByteBuf frame) {
            InterfaceSlot id = RelayFrame.slot(frame);
            long bits = RelayFrame.node(frame);
            ByteBuf payload = RelayFrame.payload(frame);
            StunMessage check = CheckEnvelope.unwrap(payload).orElse(null);
            Peer peer = slot(id).peers().get(bits);
            if (check != null) {
                dispatch(id, NodeId.of(bits), check, sender -> sender.onRelayedMessage(check, relay));
            } else if (peer != null) {
                peer.connection.onRelayedPacket(payload);
            }
        }

        @Override
        public void onStatusChange() {
            relayStatus = relays.status();
            if (!relays.connected().isEmpty()) {
                relaysDueAt = UdpEventLoop.nowMillis();
            }
            forEachConnection(connection -> {
                if (connection.state().phase() != PathPhase.DIRECT) {
                    connection.handle(new PathEvent.NetworkChanged());
                }
            });
            announcements.schedule(0);
            listener.onRelayChange();
        }
    }

    /** Binds one {@link PeerConnection} to the sockets. */
    private final class Peer implements PeerConnection.Environment {
        private final Slot slot;
        private final NodeId node;
        private final long bits;

        private final UdpSocket proxy;
        private final UdpEventLoop.Timer timer;
        private final PeerConnection connection;
        private volatile ConnectionSnapshot snapshot;
        private @Nullable Endpoint observed;
        private long correctedAt = PathState.NEVER;
        private boolean isCommitted;

        /** The socket that got the last check from each of the peer's endpoints. Packets to it leave from there. */
        private final Map<Endpoint, UdpSocket> replySockets = new HashMap<>();

        Peer(Slot slot, NodeId node, long bits, PeerConnection.Config config) throws IOException {
            this.slot = slot;
            this.node = node;
            this.bits = bits;
            connection = new PeerConnection(self, node, config, this, holdBudget);
            timer = loop.newTimer(connection::onTimer);
            proxy = bindProxy(this::onProxyDatagram);
            snapshot = new ConnectionSnapshot(connection.state(), Endpoint.of(proxy.localAddress()), null, 0);
        }

        private void publish() {
            snapshot = new ConnectionSnapshot(connection.state(), snapshot.proxy(), observed, connection.reducedMtu());
        }

        /** Takes note of WireGuard's entry, and has its endpoint corrected if it has roamed off the selected path. */
        void observe(@Nullable ObservedPeerState entry, Instant time) {
            Endpoint previous = observed;
            Endpoint current = entry != null && entry.isLive(time) ? entry.remoteEndpoint() : null;
            observed = current;
            connection.observe(entry, time);
            publish();
            PathState state = connection.state();
            boolean roamedAway = current != null
                    && !current.equals(previous)
                    && !new NetworkPath.Direct(current).equals(state.path());
            if (roamedAway && nowMillis() - correctedAt >= MIN_CORRECTION_INTERVAL_MILLIS) {
                correctedAt = nowMillis();
                listener.onConnectionChange(node, state.isConnected() ? Urgency.IMMEDIATE : routineUrgency());
            }
        }

        /** No other local program can send from WireGuard's port. */
        private void onProxyDatagram(UdpSocket socket, ByteBuf packet, InetSocketAddress sender) {
            if (sender.getPort() == slot.wireGuard().getPort()) {
                connection.onPacketFromWireGuard(packet);
            }
        }

        void onDirectMessage(StunMessage message, UdpSocket socket, InetSocketAddress sender) {
            Endpoint endpoint = Endpoint.of(sender);
            if (!endpoint.address().isLoopback()) {
                connection.onStunMessage(message, new NetworkPath.Direct(endpoint), (response, isFresh) -> {
                    if (isFresh) {
                        if (replySockets.size() == MAX_REPLY_SOCKETS) {
                            replySockets.clear();
                        }
                        replySockets.put(endpoint, socket);
                    }
                    socket.sendUnbatched(sender, CheckEnvelope.wrap(response, 0));
                });
            }
        }

        void onRelayedMessage(StunMessage check, NodeId relay) {
            NetworkPath path = new NetworkPath.Relayed(relay);
            connection.onStunMessage(
                    check, path, (response, isFresh) -> sendToPeer(path, CheckEnvelope.wrap(response, 0)));
        }

        @Override
        public long nowMillis() {
            return UdpEventLoop.nowMillis();
        }

        @Override
        public long checkIntervalMillis() {
            return load.checkIntervalMillis();
        }

        @Override
        public long backlogMillis() {
            return load.backlogMillis();
        }

        @Override
        public boolean samplesTraffic() {
            return load.isBusy() && slot.id() == InterfaceSlot.MAIN;
        }

        @Override
        public RoundTripEstimator nodeRoundTrips() {
            return roundTrips;
        }

        @Override
        public List<NodeId> relays() {
            return relays.connected();
        }

        @Override
        public void sendToPeer(NetworkPath path, ByteBuf packet) {
            if (path instanceof NetworkPath.Relayed relayed) {
                relays.send(relayed.relay(), slot.id(), bits, packet);
            } else {
                Endpoint endpoint = ((NetworkPath.Direct) path).endpoint();
                // The peer's firewall must be able to separate checks from WireGuard's packets.
                socketFor(endpoint).sendUnbatched(endpoint.toSocketAddress(), packet);
            }
        }

        /** Relayed traffic is fragmented wherever a probe is, so the probe shows whether that works. */
        @Override
        public void sendProbe(NetworkPath path, ByteBuf packet) {
            if (path instanceof NetworkPath.Direct direct) {
                socketFor(direct.endpoint()).sendUnfragmented(direct.endpoint().toSocketAddress(), packet);
            } else {
                sendToPeer(path, packet);
            }
        }

        private UdpSocket socketFor(Endpoint endpoint) {
            return slot.port().prefer(replySockets.get(endpoint));
        }

        @Override
        public int interfaceMtu() {
            return interfaceMtu;
        }

        @Override
        public void onMtuChange() {
            publish();
            listener.onConnectionChange(node, Urgency.IMMEDIATE);
        }

        @Override
        public void sendToWireGuard(ByteBuf packet) {
            proxy.send(slot.wireGuard(), packet);
        }

        @Override
        public void schedule(long delayMillis) {
            timer.schedule(delayMillis);
        }

        @Override
        public void onTransition(PathState before, PathState after, PathEvent event) {
            publish();

            boolean moved = before.phase() != after.phase() || !Objects.equals(before.path(), after.path());
            if (moved) {
                load.recordPhaseChange(before.phase(), after.phase());
                LOGGER.log(
                        Level.DEBUG,
                        "Connection to {0} ({1}) is {2}: {3}",
                        node,
                        slot.id(),
                        after.phase(),
                        after.path());
            }
            if (event instanceof PathEvent.CheckDue
                    && after.checks().unanswered() >= VERIFY_RELAYS_AFTER
                    && after.phase() != PathPhase.UNREACHABLE) {
                relays.verify();
            } else if (after.phase() == PathPhase.RELAYED) {
                relays.verifySilent();
            }
            if (event instanceof PathEvent.BetterPathAnswered
                    && before.path() instanceof NetworkPath.Direct old
                    && connection.hasAnswered(old)) {
                drain(old.endpoint());
            }
            // A check on an idle connection suggests traffic that bypasses the agent.
            boolean mayHaveTraffic = after.phase() == PathPhase.IDLE && event instanceof PathEvent.CheckReceived;
            boolean becameSuspect = after.isSuspect() && !before.isSuspect();
            if (becameSuspect) {
                listener.onPathFailure(node);
            }
            if (moved || mayHaveTraffic || becameSuspect) {
                listener.onConnectionChange(node, urgency(before, after, event));
            }
        }

        private Urgency urgency(PathState before, PathState after, PathEvent event) {
            if (after.phase() == PathPhase.CONNECTING && !after.isSuspect()) {
                return Urgency.ROUTINE;
            }
            if (after.phase() == PathPhase.IDLE || (after.phase() == PathPhase.DIRECT && before.path() == null)) {
                return routineUrgency();
            }
            boolean leavesDirect = before.path() instanceof NetworkPath.Direct
                    && !before.path().equals(after.path());
            // After a read of the counters, the connection only follows WireGuard.
            return leavesDirect && !(event instanceof PathEvent.CountersRead) ? Urgency.IMMEDIATE : Urgency.SOON;
        }

        /** A pass can wait only while samples would reveal that packets are lost. */
        Urgency routineUrgency() {
            return samplesTraffic() && !connection.sendsOneWay() ? Urgency.ROUTINE : Urgency.SOON;
        }

        /**
         * Leaves a path that still works. Each packet in flight on it would make WireGuard roam back, and its next packet would
         * do the same to the peer. Through the proxy, those packets still arrive, and the replies take the new path.
         */
        private void drain(Endpoint old) {
            drained.values().removeIf(this::equals);
            drained.put(old, this);
            draining.add(old);
            loop.newTimer(() -> {
                        draining.remove(old);
                        listener.onConnectionChange(node, Urgency.SOON);
                    })
                    .schedule(DRAIN_MILLIS);
        }

        void close() {
            drained.values().removeIf(this::equals);
            slot.peers().remove(bits);
            load.recordPhaseChange(connection.state().phase(), PathPhase.IDLE);
            connection.discardHeld();
            timer.cancel();
            proxy.close();
        }
    }
}
