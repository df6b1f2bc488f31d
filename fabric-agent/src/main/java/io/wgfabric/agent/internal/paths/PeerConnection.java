package io.wgfabric.agent.internal.paths;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.wgfabric.agent.internal.paths.ConnectivityCheck.Purpose;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.PeerTraffic;
import io.wgfabric.agent.internal.wireguard.WireGuardMessageType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.relay.CheckEnvelope;
import io.wgfabric.protocol.internal.relay.StunMessage;
import io.wgfabric.protocol.internal.udp.RoundTripEstimator;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The connection of one WireGuard interface to one peer. It feeds the {@link PathStateMachine}, performs its actions, and
 * forwards the packets that WireGuard sends to the agent instead of to the peer. Confined to the event loop.
 */
final class PeerConnection {
    static final long MIN_CHECK_INTERVAL_MILLIS = 1_000;

    /** The checks also keep NAT mappings open, so the interval must stay well below their timeout. */
    static final long MAX_CHECK_INTERVAL_MILLIS = 10_000;

    /** The shortest interval at which a busy node checks a direct path whose counters stand still. */
    static final long SILENT_CHECK_INTERVAL_MILLIS = 4_000;

    /** How long a connecting node delays its checks of the relays after a direct message from the peer. */
    private static final long DIRECT_GRACE_MILLIS = 500;

    /** The most checks that await a response. The oldest is forgotten first. */
    private static final int MAX_PENDING_CHECKS = 64;

    /** The sockets and timer of a connection. A test replaces them with a simulated network. */
    interface Environment {
        long nowMillis();

        long checkIntervalMillis();

        /** Returns how much later than usual a response may be, because other connections are being set up too. */
        long backlogMillis();

        /** Returns whether {@link #onTrafficSample} is called every second. */
        boolean samplesTraffic();

        /** Returns the estimate that all connections of this node share. */
        RoundTripEstimator nodeRoundTrips();

        /** Returns the relays with which this node is registered. */
        List<NodeId> relays();

        void sendToPeer(NetworkPath path, ByteBuf packet);

        /** Like {@link #sendToPeer}, for a packet that should be lost rather than fragmented. */
        void sendProbe(NetworkPath path, ByteBuf packet);

        void sendToWireGuard(ByteBuf packet);

        int interfaceMtu();

        /** Reports that {@link #reducedMtu} has changed. */
        void onMtuChange();

        /** Calls {@link #onTimer} after the delay, instead of at any time requested before. */
        void schedule(long delayMillis);

        /** Reports a transition that the reconcile loop or the relay client may have to act on. */
        void onTransition(PathState before, PathState after, PathEvent event);
    }

    /** Sends a response back on the path of its check. */
    interface Responder {
        /** @param isFresh false if the check may be a replay, so that its path says nothing about the peer */
        void send(byte[] response, boolean isFresh);
    }

    /**
     * @param candidates the endpoints to check
     * @param fallback the endpoint at which the peer's WireGuard should be reachable without its agent, or null
     */
    record Config(
            PrivateKey ownKey,
            PublicKey peerKey,
            List<Endpoint> candidates,
            @Nullable Endpoint fallback) {
        boolean hasSameKeys(Config other) {
            return peerKey.equals(other.peerKey) && ownKey.publicKey().equals(other.ownKey.publicKey());
        }
    }

    /**
     * @param repeatAs the purpose with which the check is repeated if it was stale; null once it has been repeated
     * @param probedMtu the size of the packet that the check stands for, or 0 if it has no padding
     */
    private record PendingCheck(
            NetworkPath path,
            long sentAt,
            @Nullable Bytes initiation,
            @Nullable Purpose repeatAs,
            int probedMtu) {}

    private final NodeId self;
    private final NodeId peer;
    private final Environment environment;
    private final HandshakeArbiter handshakes;
    private final ReplayGuard replayGuard = new ReplayGuard();
    private final TrafficMeter meter = new TrafficMeter();
    private final PathQualityMonitor quality = new PathQualityMonitor();
    private final Map<Bytes, PendingCheck> pendingChecks = new LinkedHashMap<>();
    private final HeldPackets held;

    private volatile Config config;
    private PathState state = PathState.IDLE;

    /** The key of the checks; derived on first use, because most peers are never contacted. */
    private @Nullable Bytes checkKey;

    /** The path on which the peer's last check arrived. */
    private @Nullable NetworkPath sender;

    /** The endpoint from which the peer last sent directly. Behind some NATs, it is not among its candidates. */
    private @Nullable Endpoint learned;

    /** The round trips of the selected path. */
    private RoundTripEstimator roundTrips = new RoundTripEstimator();

    /** When the peer last started a handshake, or rejected a stale check, on a direct path. */
    private long directMessageAt = PathState.NEVER;

    private @Nullable Bytes initiationSentUnverified;

    private long timerDueAt = Long.MAX_VALUE;

    /** @param holdBudget one permit for each packet that all connections together may hold */
    PeerConnection(NodeId self, NodeId peer, Config config, Environment environment, Semaphore holdBudget) {
        this.self = self;
        this.peer = peer;
        this.config = config;
        this.environment = environment;
        held = new HeldPackets(holdBudget, environment::sendToPeer);
        handshakes = new HandshakeArbiter(self, peer, this::nodeTimeoutMillis);
    }

    PathState state() {
        return state;
    }

    /** Returns the MTU of the current or last path, or 0 if it passes all packets of the interface. */
    int reducedMtu() {
        return quality.mtu().reducedMtu();
    }

    /** Returns whether the peer has proven since the connection woke that it is at the end of a path. */
    boolean hasAnswered(NetworkPath path) {
        return quality.hasAnswered(path);
    }

    /** Returns the configuration. Thread-safe. */
    Config config() {
        return config;
    }

    void configure(Config newConfig) {
        Config previous = config;
        config = newConfig;
        if (!previous.hasSameKeys(newConfig)) {
            checkKey = null;
            meter.reset();
            handshakes.cancel();
        }
        if (!previous.candidates().equals(newConfig.candidates())) {
            handle(new PathEvent.NetworkChanged());
        }
    }

    /**
     * Takes note of WireGuard's entry for the peer.
     *
     * @param entry null if there is none
     * @param time when the entry was read
     */
    void observe(@Nullable ObservedPeerState entry, Instant time) {
        PathEvent.CountersRead counters = meter.observe(entry, time);
        if (counters.endpoint() != null && counters.received()) {
            learned = counters.endpoint();
        }
        if (counters.traffic() || state.phase() != PathPhase.IDLE) {
            handle(counters);
        }
        // In a key rotation, an entry lacks a session while it is unused, or while the peer has other keys and ignores
        // checks.
        boolean triesHandshake = entry != null && entry.needsHandshake(time) && entry.sentBytes() > 0;
        quality.recordHandshake(
                triesHandshake && state.isConnected() && !state.isSuspect(),
                entry != null && entry.isLive(time),
                nodeTimeoutMillis(),
                environment.nowMillis());
        if (state.path() != null && !quality.isUsable(state.path())) {
            relayedPaths().forEach(this::measure);
        }
    }

    /**
     * Takes note of WireGuard's counters, which replace the checks of a direct path while they show that it works. If only this
     * end's packets are lost, the peer misses them and reports the failure.
     *
     * @param counters null if they have not changed
     * @return whether the connection must {@link #observe} the whole entry, because it may have to wake or lacks a session
     */
    boolean onTrafficSample(@Nullable PeerTraffic counters) {
        if (state.phase() == PathPhase.IDLE) {
            return counters != null && meter.sampleIdle(counters);
        }
        PathEvent.TrafficSampled sample = meter.sample(counters);
        quality.recordSent(sample.sentBytes(), environment.nowMillis());
        boolean isInDoubt = sample.becameOneWay() && state.phase() == PathPhase.DIRECT;
        handle(sample);
        return isInDoubt;
    }

    boolean sendsOneWay() {
        return meter.sendsOneWay();
    }

    void onTimer() {
        long now = environment.nowMillis();
        timerDueAt = Long.MAX_VALUE;
        if (now >= checkDueAt()) {
            handle(new PathEvent.CheckDue());
        }
        if (state.isConnected()) {
            examine(Objects.requireNonNull(state.path()), now);
        }
        scheduleTimer();
    }

    /** Sends the MTU probes and the checks of other paths that are due. */
    private void examine(NetworkPath selected, long now) {
        if (now >= quality.probeDueAt(environment.samplesTraffic())) {
            long timeout = Math.max(PathStateMachine.MIN_TIMEOUT_MILLIS, timeoutMillis());
            updateMtu(prober -> prober.nextRound(environment.interfaceMtu(), timeout, now)
                    .forEach(size -> sendCheck(selected, Purpose.TRIGGERED, size, /* mayRepeat= */ true)));
        }
        if (mayHaveOtherPaths() && quality.tryStartComparison(now)) {
            Set<NetworkPath> paths = new LinkedHashSet<>(List.of(selected));
            paths.addAll(selected instanceof NetworkPath.Direct ? directPaths() : relayedPaths());
            if (paths.size() > 1) {
                paths.forEach(this::measure);
            }
        }
    }

    /** Returns false if the selected path leads to the peer's only known endpoint, so that there is nothing to compare. */
    private boolean mayHaveOtherPaths() {
        return !(state.path() instanceof NetworkPath.Direct selected)
                || !config.candidates().equals(List.of(selected.endpoint()))
                || (learned != null && !learned.equals(selected.endpoint()));
    }

    private void measure(NetworkPath path) {
        sendCheck(path, Purpose.TRIGGERED, 0, /* mayRepeat= */ true);
    }

    private void updateMtu(Consumer<PathMtuProber> update) {
        int before = reducedMtu();
        update.accept(quality.mtu());
        if (reducedMtu() != before) {
            environment.onMtuChange();
        }
    }

    /** Must also be called when {@link Environment#samplesTraffic} has changed. */
    void scheduleTimer() {
        long dueAt = checkDueAt();
        if (state.isConnected()) {
            dueAt = Math.min(dueAt, quality.probeDueAt(environment.samplesTraffic()));
            if (quality.comparisonDueAt() < dueAt && mayHaveOtherPaths()) {
                dueAt = quality.comparisonDueAt();
            }
        }
        if (state.phase() != PathPhase.IDLE && dueAt < timerDueAt) {
            timerDueAt = dueAt;
            environment.schedule(Math.max(0, dueAt - environment.nowMillis()));
        }
    }

    private long checkDueAt() {
        PathState.Checks checks = state.checks();
        if (state.phase() == PathPhase.CONNECTING) {
            // Only the early rounds wait. If a relay must ask the peer to open its NAT, that comes first.
            int round = checks.unanswered();
            boolean waits = round == 1 ? config.fallback() != null : round == 2;
            return Math.max(checks.dueAt(), round == 1 ? directMessageAt + DIRECT_GRACE_MILLIS : PathState.NEVER)
                    + (waits ? Math.max(environment.backlogMillis(), timeoutMillis()) : 0);
        }
        boolean isHealthy = state.phase() == PathPhase.DIRECT && checks.unanswered() == 0 && !meter.sendsOneWay();
        if (!isHealthy || !environment.samplesTraffic()) {
            return checks.dueAt();
        }
        // A silent path is probably unused, but wireguard-go also counts no packet that the host refuses to send.
        // One end waits longer, so that the other's checks replace its own instead of crossing them.
        long interval = self.compareTo(peer) < 0 ? SILENT_CHECK_INTERVAL_MILLIS : SILENT_CHECK_INTERVAL_MILLIS * 5 / 4;
        return meter.isReceiving()
                ? Long.MAX_VALUE
                : checks.dueAt() + Math.max(0, interval - environment.checkIntervalMillis());
    }

    /** Handles a packet that the local WireGuard has sent to the agent. */
    void onPacketFromWireGuard(ByteBuf packet) {
        WireGuardMessageType type = WireGuardMessageType.of(packet);
        if (type == WireGuardMessageType.INITIATION) {
            handshakes.start(Bytes.of(ByteBufUtil.getBytes(packet)), environment.nowMillis());
            handle(new PathEvent.HandshakeStarted());
            return;
        }
        if (type == WireGuardMessageType.RESPONSE) {
            handshakes.cancel();
        }
        wake();
        if (state.phase() == PathPhase.CONNECTING && held.tryHold(packet)) {
            if (held.hasSentUnverified()) {
                sendUnverified();
            } else if (type == WireGuardMessageType.RESPONSE) {
                held.sendResponse(packet, sender);
            }
            return;
        }
        // A packet that cannot be held has nothing to lose on an unverified path.
        NetworkPath path = state.isConnected() ? state.path() : unverifiedPath();
        if (path != null) {
            held.sendUnverified(path);
            environment.sendToPeer(path, packet);
        }
    }

    /** Handles a WireGuard packet that has reached the agent instead of WireGuard. Initiations are accepted only inside checks. */
    void onRelayedPacket(ByteBuf packet) {
        WireGuardMessageType type = WireGuardMessageType.of(packet);
        if (type != WireGuardMessageType.NONE && type != WireGuardMessageType.INITIATION) {
            environment.sendToWireGuard(packet);
            wake();
        }
    }

    /** Handles a STUN message that claims to be from the peer. It changes nothing unless it is authentic and fresh. */
    void onStunMessage(StunMessage message, NetworkPath path, Responder responder) {
        Bytes key = checkKey();
        ConnectivityCheck check =
                key == null ? null : ConnectivityCheck.verify(message, key).orElse(null);
        if (key == null || check == null) {
            return;
        }
        long now = environment.nowMillis();

        Purpose purpose = check.purpose();
        if (purpose == null) {
            onResponse(check, path, now);
            return;
        }
        boolean isFresh = replayGuard.accept(check.sequence(), now);
        responder.send(check.response(isFresh, replayGuard.lastReceived()).encode(self, peer, key), isFresh);
        if (!isFresh) {
            return;
        }
        replayGuard.continueAfter(check.acknowledged());
        sender = path;
        if (path instanceof NetworkPath.Direct direct) {
            learned = direct.endpoint();
            directMessageAt = check.initiation() == null ? directMessageAt : now;
        }

        Bytes initiation = check.initiation();
        boolean isDelivered = initiation != null && handshakes.accept(initiation, now);
        if (isDelivered) {
            environment.sendToWireGuard(
                    Unpooled.wrappedBuffer(Objects.requireNonNull(initiation).toArray()));
        }
        if (isDelivered && state.phase() == PathPhase.IDLE && purpose != Purpose.FAILOVER) {
            // This sends all the checks that the peer's could ask for.
            wake();
        } else {
            handle(new PathEvent.CheckReceived(path, purpose));
        }
    }

    /** A response counts only on the path of its request, because only that proves both directions. */
    private void onResponse(ConnectivityCheck response, NetworkPath path, long now) {
        PendingCheck request = pendingChecks.get(response.transaction());
        if (request == null) {
            return;
        }
        Purpose repeatAs = request.repeatAs();
        if (response.type() == StunMessage.ERROR && repeatAs != null) {
            // The request stays pending, because the peer may have accepted it and rejected only a copy.
            pendingChecks.put(
                    response.transaction(),
                    new PendingCheck(
                            request.path(), request.sentAt(), request.initiation(), null, request.probedMtu()));
            replayGuard.continueAfter(response.acknowledged());
            environment.nodeRoundTrips().record(now - request.sentAt(), now);
            directMessageAt = path instanceof NetworkPath.Direct ? now : directMessageAt;

            sendCheck(request.path(), repeatAs, request.probedMtu(), /* mayRepeat= */ false);
        } else if (response.type() == StunMessage.SUCCESS && request.path().equals(path)) {
            pendingChecks.remove(response.transaction());
            if (request.initiation() != null) {
                handshakes.acknowledge(request.initiation(), now);
            }
            if (request.probedMtu() > 0 && path.equals(state.path())) {
                updateMtu(prober -> prober.onAnswer(request.probedMtu(), now));
            }
            onAnswer(path, now - request.sentAt(), now);
        }
    }

    private void onAnswer(NetworkPath path, long roundTripMillis, long now) {
        environment.nodeRoundTrips().record(roundTripMillis, now);
        boolean works = state.isConnected() && !state.isSuspect();
        boolean isBetter = quality.recordAnswer(path, roundTripMillis);
        if (works && isBetter) {
            handle(new PathEvent.BetterPathAnswered(path));
        } else if (!works || path.equals(state.path()) || quality.isUsable(path)) {
            handle(new PathEvent.CheckAnswered(path));
        }
        if (path.equals(state.path())) {
            roundTrips.record(roundTripMillis, now);
        }
    }

    /** Starts to connect if the connection is idle. */
    void wake() {
        if (state.phase() == PathPhase.IDLE) {
            handle(new PathEvent.PacketSeen());
        }
    }

    void handle(PathEvent event) {
        long now = environment.nowMillis();
        PathState before = state;

        PathStateMachine.Transition transition =
                PathStateMachine.next(before, event, now, environment.checkIntervalMillis(), timeoutMillis());
        state = transition.state();
        if (!transition.actions().isEmpty()) {
            perform(transition.actions());
        }
        if (before.phase() == PathPhase.CONNECTING && state.phase() != PathPhase.CONNECTING) {
            held.release(state.path());
        }
        if (state.phase() == PathPhase.IDLE) {
            pendingChecks.clear();
            quality.resetRoundTrips();
        } else if (state.isConnected() && !(before.isConnected() && Objects.equals(before.path(), state.path()))) {
            roundTrips = new RoundTripEstimator();
            quality.onSelected(Objects.requireNonNull(state.path()), now);
        }
        if (event instanceof PathEvent.NetworkChanged) {
            quality.mtu().restart();
        }
        scheduleTimer();
        environment.onTransition(before, state, event);
    }

    /** Returns when a response is overdue. Only a path that was never measured depends on the node's other peers. */
    private long timeoutMillis() {
        return roundTrips
                .timeoutMillis(environment.nowMillis())
                .orElseGet(() -> Optional.ofNullable(state.path())
                        .flatMap(quality::lowestRoundTripMillis)
                        .map(lowest -> 2 * lowest)
                        .orElseGet(this::nodeTimeoutMillis));
    }

    private long nodeTimeoutMillis() {
        return environment
                .nodeRoundTrips()
                .timeoutMillis(environment.nowMillis())
                .orElse(0);
    }

    /** Performs the actions, with at most one check per path. */
    private void perform(Set<PathStateMachine.Action> actions) {
        Map<NetworkPath, Purpose> checks = new LinkedHashMap<>();
        for (PathStateMachine.Action action : PathStateMachine.Action.values()) {
            if (actions.contains(action)) {
                switch (action) {
                    case CHECK_SENDER ->
                        Optional.ofNullable(sender)
                                .filter(path -> !awaitsResponse(path))
                                .ifPresent(path -> checks.put(path, Purpose.TRIGGERED));
                    case CHECK_SELECTED -> checks.put(Objects.requireNonNull(state.path()), Purpose.ROUTINE);
                    case PUNCH_HOLES -> directPaths().forEach(path -> checks.put(path, Purpose.ROUTINE));
                    case DISCOVER_DIRECT -> directPaths().forEach(path -> checks.put(path, Purpose.DISCOVERY));
                    case DISCOVER_RELAYED -> relayedPaths().forEach(path -> checks.put(path, Purpose.DISCOVERY));
                    case ANNOUNCE_FAILOVER -> checks.put(Objects.requireNonNull(state.path()), Purpose.FAILOVER);
                    case SEND_UNVERIFIED -> sendUnverified();
                }
            }
        }
        checks.forEach((path, purpose) -> sendCheck(path, purpose, 0, /* mayRepeat= */ true));
    }

    /**
     * Returns whether a check on a path is probably still under way. Otherwise, the peer's firewall may have dropped it before
     * the peer's own check opened that firewall.
     */
    private boolean awaitsResponse(NetworkPath path) {
        long overdueBefore = environment.nowMillis() - timeoutMillis();
        return state.phase() == PathPhase.CONNECTING
                && pendingChecks.values().stream()
                        .anyMatch(check -> check.path().equals(path)
                                && (check.repeatAs() == null
                                        || (check.sentAt() > overdueBefore && config.fallback() != null)));
    }

    /** Opens this node's NAT for the peer, and shows it this node's current address. It does not wake either end. */
    void announce() {
        perform(Set.of(PathStateMachine.Action.PUNCH_HOLES));
    }

    private List<NetworkPath> relayedPaths() {
        return environment.relays().stream()
                .<NetworkPath>map(NetworkPath.Relayed::new)
                .toList();
    }

    private List<NetworkPath> directPaths() {
        return Stream.concat(config.candidates().stream(), Stream.ofNullable(learned))
                .<NetworkPath>map(NetworkPath.Direct::new)
                .toList();
    }

    private void sendCheck(NetworkPath path, Purpose purpose, int probedMtu, boolean mayRepeat) {
        Bytes key = checkKey();
        if (key == null) {
            return;
        }
        long now = environment.nowMillis();
        var check = new ConnectivityCheck(
                StunMessage.REQUEST,
                StunMessage.newTransaction(),
                replayGuard.nextToSend(),
                replayGuard.lastReceived(),
                purpose,
                probedMtu > 0 ? null : handshakes.outgoing(now));
        if (pendingChecks.size() == MAX_PENDING_CHECKS) {
            pendingChecks.remove(pendingChecks.keySet().iterator().next());
        }
        pendingChecks.put(
                check.transaction(),
                new PendingCheck(path, now, check.initiation(), mayRepeat ? purpose : null, probedMtu));
        byte[] encoded = check.encode(self, peer, key);
        if (probedMtu > 0) {
            environment.sendProbe(path, CheckEnvelope.wrap(encoded, probedMtu + WireGuardMessageType.KEEPALIVE_BYTES));
        } else {
            environment.sendToPeer(path, CheckEnvelope.wrap(encoded, 0));
        }
    }

    /** Sends what is waiting for a path to the peer's most likely endpoint. */
    private void sendUnverified() {
        NetworkPath path = unverifiedPath();
        if (path == null) {
            return;
        }
        Bytes initiation = handshakes.outgoing(environment.nowMillis());
        if (initiation != null && !Objects.equals(initiation, initiationSentUnverified)) {
            initiationSentUnverified = initiation;
            environment.sendToPeer(path, Unpooled.wrappedBuffer(initiation.toArray()));
        }
        held.sendUnverified(path);
    }

    /** Returns the direct path that is most likely to work without the peer's agent, or null. */
    NetworkPath.@Nullable Direct unverifiedPath() {
        if (state.path() instanceof NetworkPath.Direct direct) {
            return direct;
        }
        Endpoint endpoint = config.fallback() == null ? learned : config.fallback();
        return endpoint == null ? null : new NetworkPath.Direct(endpoint);
    }

    void discardHeld() {
        held.release(null);
    }

    private @Nullable Bytes checkKey() {
        if (checkKey == null) {
            checkKey = ConnectivityCheck.deriveKey(config.ownKey(), config.peerKey())
                    .orElse(null);
        }
        return checkKey;
    }
}
