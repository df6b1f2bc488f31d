package io.wgfabric.agent.internal.paths;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.PeerTraffic;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.relay.CheckEnvelope;
import io.wgfabric.protocol.internal.relay.StunMessage;
import io.wgfabric.protocol.internal.udp.RoundTripEstimator;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Two {@link PeerConnection}s on a simulated clock and network, each with a model of WireGuard. The model has the
 * behavior that matters here: it holds packets during a handshake, abandons its handshake for the peer's, retries after
 * 5 s, roams to the source of every valid packet, and does not count a packet that its own host refuses to send.
 */
final class SimulatedTunnel {
    static final NodeId RELAY = NodeId.of(9);

    private static final long REKEY_TIMEOUT_MILLIS = 5_000;
    private static final long RESYNC_MILLIS = 5_000;

    private record Task(long at, long sequence, Runnable action) {}

    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::at).thenComparingLong(Task::sequence));
    private final Random random;
    private long sequence;
    private long now;

    final End a;
    final End b;
    long directDelay = 10;
    long relayDelay = 30;
    boolean relayWorks = true;

    /** Each relay, with the source of the delays of its packets. */
    final Map<NodeId, LongSupplier> relays = new TreeMap<>(Map.of(RELAY, () -> relayDelay));

    /** The size of an application packet, with WireGuard's overhead. */
    int packetBytes = 128;

    /** The longest time that an agent takes to read a packet from its WireGuard. */
    int maxReadDelay = 3;

    /** The age that WireGuard reports for its sessions. */
    Duration sessionAge = Duration.ZERO;

    /** The packets that the direct path drops. */
    Predicate<ByteBuf> directFilter = packet -> false;

    /** Whether the ends sample WireGuard's counters, as on nodes with many connections. */
    boolean samplesTraffic;

    /** The packets of all kinds that have left either host. */
    int packetsSent;

    SimulatedTunnel(long seed) {
        random = new Random(seed);
        PrivateKey keyA = PrivateKey.generate(new SecureRandom());
        PrivateKey keyB = PrivateKey.generate(new SecureRandom());
        a = new End(1, 2, keyA, keyB.publicKey());
        b = new End(2, 1, keyB, keyA.publicKey());
    }

    long now() {
        return now;
    }

    void after(long delay, Runnable action) {
        tasks.add(new Task(now + delay, sequence++, action));
    }

    void run(long millis) {
        long end = now + millis;
        while (!tasks.isEmpty() && tasks.element().at() <= end) {
            Task task = tasks.remove();
            now = task.at();
            task.action().run();
        }
        now = end;
    }

    private static Endpoint endpoint(int number) {
        return Endpoint.parse("192.0.2." + number + ":51820");
    }

    final class End implements PeerConnection.Environment {
        PeerConnection connection;
        private final Supplier<PeerConnection> agent;

        /** The time at which each of the peer's packets arrived. */
        final Map<Integer, Long> received = new TreeMap<>();

        /** The checks and responses that this end has sent. */
        final List<StunMessage> sentChecks = new ArrayList<>();

        final RoundTripEstimator roundTrips = new RoundTripEstimator();

        boolean agentRuns = true;
        boolean acceptsDirect = true;

        /** False if the host's own firewall refuses direct packets. */
        boolean sendsDirect = true;

        /** Whether direct packets are accepted only within 30 s of sending one. */
        boolean isBehindNat;

        private final Endpoint peerEndpoint;
        private final List<Integer> staged = new ArrayList<>();
        private long lastDirectSend = PathState.NEVER;
        private long timerGeneration;

        // The state of WireGuard.
        private boolean sendsToProxy = true;
        private boolean hasSession;
        private int unconfirmedSession;
        private int initiation;
        private int lastInitiationReceived;
        private long lastHandshakeSent = PathState.NEVER;
        private int packetCount;
        private long sentBytes;
        private long receivedBytes;

        End(int number, int peer, PrivateKey key, PublicKey peerKey) {
            peerEndpoint = endpoint(peer);
            var config = new PeerConnection.Config(key, peerKey, List.of(peerEndpoint), peerEndpoint);
            agent = () -> new PeerConnection(NodeId.of(number), NodeId.of(peer), config, this, new Semaphore(1_000));
            connection = agent.get();
            after(0, this::resync);
            after(number * 300L, this::poll);
        }

        void restartAgent() {
            connection = agent.get();
        }

        private End peer() {
            return equals(a) ? b : a;
        }

        PathPhase phase() {
            return connection.state().phase();
        }

        /** Sends an application packet, and returns its number. */
        int send() {
            staged.add(++packetCount);
            sendStaged();
            return packetCount;
        }

        private void sendStaged() {
            if (hasSession) {
                staged.forEach(number -> emit(4, number, packetBytes));
                staged.clear();
            } else if (!staged.isEmpty() && now - lastHandshakeSent >= REKEY_TIMEOUT_MILLIS) {
                lastHandshakeSent = now;
                initiation = (int) ++sequence;
                emit(1, initiation, 148);
                after(REKEY_TIMEOUT_MILLIS, this::sendStaged);
            }
        }

        private void emit(int type, int value, int size) {
            ByteBuf packet = Unpooled.buffer().writeIntLE(type).writeInt(value).writeZero(size - 8);
            sentBytes += sendsToProxy || sendsDirect ? size : 0;
            if (!sendsToProxy) {
                sendToPeer(new NetworkPath.Direct(peerEndpoint), packet);
            } else if (agentRuns) {
                toAgent(() -> connection.onPacketFromWireGuard(packet));
            }
        }

        private long agentBusyUntil;

        /** The agent reads its socket late, but in order. */
        private void toAgent(Runnable action) {
            agentBusyUntil = Math.max(agentBusyUntil, now + random.nextInt(maxReadDelay + 1));
            after(agentBusyUntil - now, action);
        }

        private void onWireGuardPacket(ByteBuf packet, boolean fromProxy) {
            int type = packet.getIntLE(0);
            int value = packet.getInt(4);
            boolean valid = type == 1
                    ? value > lastInitiationReceived
                    : type == 2 ? value == initiation : hasSession || unconfirmedSession != 0;
            if (!valid || (type == 4 && received.containsKey(value))) {
                return;
            }
            sendsToProxy = fromProxy;
            receivedBytes += packet.readableBytes();
            if (type == 1) {
                lastInitiationReceived = value;
                unconfirmedSession = value;
                initiation = 0;
                lastHandshakeSent = now;
                emit(2, value, 92);
                return;
            }
            hasSession = true;
            if (type == 4) {
                received.put(value, now);
            }
            sendStaged();
        }

        private void poll() {
            after(1_000, this::poll);
            boolean hasChanged =
                    samplesTraffic && connection.onTrafficSample(new PeerTraffic(receivedBytes, sentBytes));
            if (hasChanged || (!hasSession && connection.state().isConnected())) {
                reconcile();
            }
        }

        private void resync() {
            after(RESYNC_MILLIS, this::resync);
            reconcile();
        }

        /** Does what {@link PathSelector} and the reconcile loop do. */
        private void reconcile() {
            if (agentRuns) {
                Endpoint current = sendsToProxy ? Endpoint.parse("127.81.0.1:61000") : peerEndpoint;
                connection.observe(
                        new ObservedPeerState(
                                Set.of(),
                                current,
                                0,
                                hasSession ? Instant.EPOCH.minus(sessionAge) : null,
                                receivedBytes,
                                sentBytes),
                        Instant.EPOCH);
                boolean direct = connection.state().path() instanceof NetworkPath.Direct;
                sendsToProxy = !direct || (!hasSession && sendsToProxy);
            }
        }

        @Override
        public long nowMillis() {
            return now;
        }

        @Override
        public long checkIntervalMillis() {
            return 1_000;
        }

        @Override
        public long backlogMillis() {
            return 0;
        }

        @Override
        public boolean samplesTraffic() {
            return samplesTraffic;
        }

        @Override
        public RoundTripEstimator nodeRoundTrips() {
            return roundTrips;
        }

        @Override
        public List<NodeId> relays() {
            return List.copyOf(relays.keySet());
        }

        @Override
        public void sendToPeer(NetworkPath path, ByteBuf packet) {
            if (path instanceof NetworkPath.Direct && !sendsDirect) {
                return;
            }
            packetsSent++;
            CheckEnvelope.unwrap(packet.copy()).ifPresent(sentChecks::add);
            ByteBuf copy = packet.copy();
            if (path instanceof NetworkPath.Direct) {
                lastDirectSend = now;
                after(directDelay, () -> peer().receiveDirect(copy));
            } else if (relayWorks && path instanceof NetworkPath.Relayed relayed) {
                after(
                        Objects.requireNonNull(relays.get(relayed.relay())).getAsLong(),
                        () -> peer().receiveInAgent(copy, path));
            }
        }

        @Override
        public void sendProbe(NetworkPath path, ByteBuf packet) {
            sendToPeer(path, packet);
        }

        @Override
        public int interfaceMtu() {
            return Netmap.DEFAULT_MTU;
        }

        @Override
        public void onMtuChange() {}

        private void receiveDirect(ByteBuf packet) {
            if (!acceptsDirect || directFilter.test(packet) || (isBehindNat && now - lastDirectSend > 30_000)) {
                return;
            }
            if (CheckEnvelope.unwrap(packet).isPresent()) {
                receiveInAgent(packet, new NetworkPath.Direct(peerEndpoint));
            } else {
                onWireGuardPacket(packet, false);
            }
        }

        private void receiveInAgent(ByteBuf packet, NetworkPath path) {
            if (agentRuns) {
                CheckEnvelope.unwrap(packet)
                        .ifPresentOrElse(
                                message -> connection.onStunMessage(
                                        message,
                                        path,
                                        (response, isFresh) -> sendToPeer(path, CheckEnvelope.wrap(response, 0))),
                                () -> connection.onRelayedPacket(packet));
            }
        }

        @Override
        public void sendToWireGuard(ByteBuf packet) {
            ByteBuf copy = packet.copy();
            after(0, () -> onWireGuardPacket(copy, true));
        }

        @Override
        public void schedule(long delayMillis) {
            long generation = ++timerGeneration;
            after(delayMillis, () -> {
                if (generation == timerGeneration && agentRuns) {
                    connection.onTimer();
                }
            });
        }

        @Override
        public void onTransition(PathState before, PathState after, PathEvent event) {
            if (!(event instanceof PathEvent.CountersRead) && !Objects.equals(before.path(), after.path())) {
                after(before.path() instanceof NetworkPath.Direct ? 20 : 1_000, this::reconcile);
                after(1_000, this::reconcile);
            }
        }
    }
}
