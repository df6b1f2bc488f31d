package io.wgfabric.agent.internal.paths;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.wgfabric.agent.internal.wireguard.WireGuardMessageType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.relay.CheckEnvelope;
import io.wgfabric.protocol.internal.relay.StunMessage;
import io.wgfabric.protocol.internal.udp.RoundTripEstimator;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Semaphore;

/**
 * Connects a {@link PeerConnection} to itself in memory while the agent starts. The JVM loads and links code on first use,
 * which takes longer than finding a path on a LAN. Without this run, an application's first packet would wait for that at
 * both ends. Performs no I/O.
 */
public final class ConnectionWarmUp {
    /** An address that is reserved for documentation (RFC 5737). Nothing is sent to it. */
    private static final Endpoint ENDPOINT = new Endpoint(Address.parse("192.0.2.1"), 1);

    /** Far more than a connection needs. */
    private static final int MAX_MESSAGES = 32;

    private ConnectionWarmUp() {}

    /** Returns the phase that the connection has reached, which is {@link PathPhase#DIRECT}. */
    public static PathPhase run() {
        NodeId node = NodeId.of(0);
        PrivateKey key = PrivateKey.of(new byte[PrivateKey.BYTES]);
        var config = new PeerConnection.Config(key, key.publicKey(), List.of(ENDPOINT), ENDPOINT);
        var network = new Loopback();
        var connection = new PeerConnection(node, node, config, network, new Semaphore(1));
        NetworkPath path = new NetworkPath.Direct(ENDPOINT);
        PeerConnection.Responder responder =
                (response, isFresh) -> network.sendToPeer(path, CheckEnvelope.wrap(response, 0));

        connection.onPacketFromWireGuard(wireGuardMessage(/* type= */ 1));
        connection.onPacketFromWireGuard(wireGuardMessage(/* type= */ 4));
        for (int i = 0; i < MAX_MESSAGES && !network.inFlight.isEmpty(); i++) {
            StunMessage message = network.inFlight.remove();
            var unused = ConnectivityCheck.claimedSender(message, node);
            connection.onStunMessage(message, path, responder);
            connection.onTimer();
        }
        return connection.state().phase();
    }

    /** Returns a message without content. Type 1 is a handshake initiation, and type 4 is data. */
    private static ByteBuf wireGuardMessage(int type) {
        return Unpooled.wrappedBuffer(new byte[WireGuardMessageType.INITIATION_BYTES])
                .setIntLE(0, type);
    }

    /** A network that returns each check to its sender, and in which no time passes. */
    private static final class Loopback implements PeerConnection.Environment {
        private final Queue<StunMessage> inFlight = new ArrayDeque<>();
        private final RoundTripEstimator roundTrips = new RoundTripEstimator();

        @Override
        public void sendToPeer(NetworkPath path, ByteBuf packet) {
            CheckEnvelope.unwrap(packet).ifPresent(inFlight::add);
        }

        @Override
        public void sendProbe(NetworkPath path, ByteBuf packet) {
            sendToPeer(path, packet);
        }

        @Override
        public long nowMillis() {
            return 0;
        }

        @Override
        public long checkIntervalMillis() {
            return PeerConnection.MIN_CHECK_INTERVAL_MILLIS;
        }

        @Override
        public long backlogMillis() {
            return 0;
        }

        @Override
        public boolean samplesTraffic() {
            return false;
        }

        @Override
        public RoundTripEstimator nodeRoundTrips() {
            return roundTrips;
        }

        @Override
        public List<NodeId> relays() {
            return List.of();
        }

        @Override
        public int interfaceMtu() {
            return Netmap.DEFAULT_MTU;
        }

        @Override
        public void sendToWireGuard(ByteBuf packet) {}

        @Override
        public void onMtuChange() {}

        @Override
        public void schedule(long delayMillis) {}

        @Override
        public void onTransition(PathState before, PathState after, PathEvent event) {}
    }
}
