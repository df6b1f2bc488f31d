package io.wgfabric.agent.internal.relay;

import io.netty.buffer.ByteBuf;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.relay.RelayFrame;
import io.wgfabric.protocol.internal.relay.RelayKeepalive;
import io.wgfabric.protocol.internal.relay.StunMessage;
import io.wgfabric.protocol.internal.udp.RoundTripEstimator;
import io.wgfabric.protocol.internal.udp.UdpEventLoop;
import io.wgfabric.protocol.internal.udp.UdpSocket;
import io.wgfabric.protocol.internal.wire.RelayKeyResponse;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this node registered with the relay of every manager. Any peer can then reach it through any relay, and the
 * managers need not forward to each other. Confined to the event loop.
 */
public final class RelayClient {
    private static final Logger LOGGER = System.getLogger(RelayClient.class.getName());

    private static final long MIN_KEY_FETCH_INTERVAL_MILLIS = 10_000;
    private static final long KEY_RETRY_MILLIS = 2_000;
    private static final Duration KEY_TIMEOUT = Duration.ofSeconds(3);

    public interface Listener {
        /** @param frame a valid {@link RelayFrame}, readable only during the call */
        void onFrame(NodeId relay, ByteBuf frame);

        /** Called when {@link #status} has changed. */
        void onStatusChange();
    }

    private final NodeId self;
    private final UdpEventLoop loop;
    private final UdpSocket socket;
    private final ControlPlaneClient client;
    private final RoundTripEstimator roundTrips;
    private final Listener listener;
    private final UdpEventLoop.Timer keyRetry;
    private final UdpEventLoop.Timer refreshTimer;
    private final Map<NodeId, RelaySession> sessions = new TreeMap<>();
    private List<NodeId> connected = List.of();

    private @Nullable Bytes key;
    private boolean fetchingKey;
    private long keyFetchedAt;
    private long intervals;

    /**
     * @param socket the socket that shares the main WireGuard port
     * @param roundTrips the round trips to this node's peers. If they are long, a late response is no reason to move to
     *     TLS
     */
    public RelayClient(
            NodeId self,
            UdpEventLoop loop,
            UdpSocket socket,
            ControlPlaneClient client,
            RoundTripEstimator roundTrips,
            Listener listener) {
        this.self = self;
        this.loop = loop;
        this.socket = socket;
        this.client = client;
        this.roundTrips = roundTrips;
        this.listener = listener;
        keyRetry = loop.newTimer(this::fetchKey);
        refreshTimer = loop.newTimer(this::refreshInTurn);
        refreshTimer.schedule(RelayKeepalive.REFRESH_INTERVAL_MILLIS);
    }

    /**
     * Refreshes the sessions over UDP in turn, and sends keepalives for the others. One response shows that this node's
     * network is unchanged. Any change verifies all sessions.
     */
    private void refreshInTurn() {
        refreshTimer.schedule(RelayKeepalive.REFRESH_INTERVAL_MILLIS);
        List<RelaySession> overUdp = new ArrayList<>(sessions.values());
        overUdp.removeIf(session -> session.status().transport() != RelayStatus.Transport.UDP);
        int period = Math.min(overUdp.size(), RelayKeepalive.MAX_INTERVALS_PER_REFRESH);
        long turn = intervals++;
        for (RelaySession session : overUdp) {
            if (turn++ % period == 0) {
                session.verify();
            } else {
                session.keepAlive();
            }
        }
    }

    public void setRelays(List<RelayAddress> relays) {
        boolean removed = false;
        for (RelaySession session : List.copyOf(sessions.values())) {
            if (!relays.contains(session.address())) {
                sessions.remove(session.address().node());
                session.close();
                removed = true;
            }
        }
        for (RelayAddress relay : relays) {
            if (!sessions.containsKey(relay.node())) {
                RelaySession session =
                        new RelaySession(self, relay, loop, socket, client, new SessionListener(relay.node()));
                sessions.put(relay.node(), session);
                session.refresh();
            }
        }
        if (removed) {
            onStatusChange();
        }
    }

    /** Returns the relays that can be used now. */
    public List<NodeId> connected() {
        return connected;
    }

    public List<RelayStatus> status() {
        return sessions.values().stream().map(RelaySession::status).toList();
    }

    /** Verifies the sessions now, because a manager may have restarted or a NAT may have lost its mappings. */
    public void verify() {
        sessions.values().forEach(RelaySession::verify);
    }

    /**
     * Verifies the sessions whose relay has been silent for a few seconds. Call this repeatedly while traffic is relayed: a
     * nearer relay may have restarted, and carries nothing for this node until it has registered again.
     */
    public void verifySilent() {
        sessions.values().forEach(RelaySession::verifyIfSilent);
    }

    /** Sets up the sessions again, because this host's address has changed. */
    public void reconnect() {
        sessions.values().forEach(RelaySession::reconnect);
    }

    /** Sends a packet to a node through a relay, or drops it if that relay is not connected. */
    public void send(NodeId relay, InterfaceSlot slot, long destination, ByteBuf packet) {
        RelaySession session = sessions.get(relay);
        if (session != null && packet.readableBytes() <= RelayFrame.MAX_PAYLOAD_BYTES) {
            session.send(slot, destination, packet);
        }
    }

    /** Handles a valid frame. It is dropped unless it comes from a relay. */
    public void onFrame(ByteBuf frame, InetSocketAddress sender) {
        for (RelaySession session : sessions.values()) {
            if (session.onFrame(frame, sender)) {
                return;
            }
        }
    }

    /** Handles a STUN message that may be the response to a registration. */
    public void onStunMessage(StunMessage message, InetSocketAddress sender) {
        sessions.values().forEach(session -> session.onStunMessage(message, sender));
    }

    private void onStatusChange() {
        connected = status().stream()
                .filter(status -> status.transport() != RelayStatus.Transport.NONE)
                .map(RelayStatus::node)
                .toList();
        listener.onStatusChange();
    }

    /** Fetches the key for UDP. A relay ignores an outdated key, which looks the same as blocked UDP. */
    private void fetchKey() {
        if (fetchingKey || sessions.isEmpty()) {
            return;
        }
        fetchingKey = true;
        Thread.ofPlatform().daemon().name("fabric-relay-key").start(() -> {
            Bytes fetched = requestKey();
            loop.execute(() -> onKeyFetched(fetched));
        });
    }

    private @Nullable Bytes requestKey() {
        try {
            return client.call("GET", "/v1/relay/key", null, RelayKeyResponse.class, KEY_TIMEOUT)
                    .key();
        } catch (RuntimeException e) {
            LOGGER.log(Level.DEBUG, "Cannot fetch the relay key: {0}", e.getMessage());
            return null;
        }
    }

    private void onKeyFetched(@Nullable Bytes fetched) {
        fetchingKey = false;
        keyFetchedAt = UdpEventLoop.nowMillis();
        if (fetched != null && !Objects.equals(fetched, key)) {
            key = fetched;
            sessions.values().forEach(RelaySession::refresh);
        } else if (key == null) {
            keyRetry.schedule(KEY_RETRY_MILLIS);
        }
    }

    private final class SessionListener implements RelaySession.Listener {
        private final NodeId relay;

        SessionListener(NodeId relay) {
            this.relay = relay;
        }

        @Override
        public @Nullable Bytes key() {
            if (key == null) {
                fetchKey();
            }
            return key;
        }

        @Override
        public boolean udpWorkedSince(long millis) {
            return sessions.values().stream().anyMatch(session -> session.udpReceivedAt() >= millis);
        }

        @Override
        public long timeoutMillis() {
            return roundTrips.timeoutMillis(UdpEventLoop.nowMillis()).orElse(0);
        }

        @Override
        public void onFrame(ByteBuf frame) {
            listener.onFrame(relay, frame);
        }

        @Override
        public void onStatusChange(RelayStatus status) {
            if (status.transport() == RelayStatus.Transport.TLS
                    && UdpEventLoop.nowMillis() - keyFetchedAt >= MIN_KEY_FETCH_INTERVAL_MILLIS) {
                fetchKey();
            }
            RelayClient.this.onStatusChange();
            verify();
        }
    }
}
