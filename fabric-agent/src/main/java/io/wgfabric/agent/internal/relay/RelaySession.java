package io.wgfabric.agent.internal.relay;

import io.netty.buffer.ByteBuf;
import io.wgfabric.agent.internal.relay.RelayStatus.Transport;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.relay.RelayFrame;
import io.wgfabric.protocol.internal.relay.RelayKeepalive;
import io.wgfabric.protocol.internal.relay.StunMessage;
import io.wgfabric.protocol.internal.udp.UdpEventLoop;
import io.wgfabric.protocol.internal.udp.UdpSocket;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * This node's session with one relay. Every refresh tries UDP, with a signed STUN Binding request. If that stays
 * unanswered, the session moves to an {@link HttpRelayStream} until a later refresh succeeds. Confined to the event loop.
 */
final class RelaySession {
    /** The bounds of the first request's timeout. It doubles with each of the {@link #UDP_ATTEMPTS}. */
    private static final long MIN_TIMEOUT_MILLIS = 200;

    private static final long MAX_TIMEOUT_MILLIS = 1_000;

    private static final int UDP_ATTEMPTS = 3;

    /** The attempts while another relay responds over UDP. This one is then more likely busy or down than blocked. */
    private static final int PATIENT_UDP_ATTEMPTS = 16;

    /** The delay before an unreachable relay is tried again. It doubles up to the refresh interval. */
    private static final long FIRST_RETRY_MILLIS = 1_000;

    /** The limit of RFC 8489 section 14.10 for ASCII. It ensures that the nonce fits into a request. */
    private static final int MAX_NONCE_BYTES = 127;

    private static final long MIN_VERIFY_INTERVAL_MILLIS = 2_000;

    /** With the 20 s that comparing two paths can take, this keeps the return to a restarted relay within 30 s. */
    private static final long MAX_SILENCE_MILLIS = 5_000;

    private static final byte[] KEEPALIVE = StunMessage.builder(StunMessage.INDICATION, StunMessage.newTransaction())
            .build();

    interface Listener {
        /** Returns the relay key, or null if it is not known yet. The session is refreshed when it arrives. */
        @Nullable Bytes key();

        /** Returns whether any relay has sent something over UDP since the given time. */
        boolean udpWorkedSince(long millis);

        /** Returns the timeout that this node's recent round trips call for, or 0 if there were none. */
        long timeoutMillis();

        void onFrame(ByteBuf frame);

        void onStatusChange(RelayStatus status);
    }

    private final NodeId self;
    private final RelayAddress address;
    private final UdpEventLoop loop;
    private final UdpSocket socket;
    private final ControlPlaneClient client;
    private final Listener listener;
    private final UdpEventLoop.Timer timer;

    private RelayStatus status;
    private long refreshedAt;
    private long requestSentAt;
    private boolean wasRefused;
    private long udpReceivedAt = Long.MIN_VALUE / 2;
    private long retryMillis = FIRST_RETRY_MILLIS;

    /** The transaction of the latest request, until it is answered. */
    private @Nullable Bytes transaction;

    /** The requests sent in the current refresh, or 0 between refreshes. */
    private int attempts;

    /** The responses in the current refresh that only carried a nonce. */
    private int challenges;

    /** The relay's endpoint that responded last. */
    private @Nullable InetSocketAddress endpoint;

    /** Null unless UDP worked in both directions last time, so that the relay never moves to UDP on its own. */
    private @Nullable Bytes nonce;

    /** The open or opening stream. After a return to UDP, it stays until the relay has drained and ended it. */
    private @Nullable HttpRelayStream stream;

    RelaySession(
            NodeId self,
            RelayAddress address,
            UdpEventLoop loop,
            UdpSocket socket,
            ControlPlaneClient client,
            Listener listener) {
        this.self = self;
        this.address = address;
        this.loop = loop;
        this.socket = socket;
        this.client = client;
        this.listener = listener;
        timer = loop.newTimer(this::onTimer);
        status = new RelayStatus(address.node(), Transport.NONE, null);
    }

    RelayAddress address() {
        return address;
    }

    RelayStatus status() {
        return status;
    }

    long udpReceivedAt() {
        return udpReceivedAt;
    }

    /** Passes on a frame that arrived over UDP. Returns false if it is not from this relay. */
    boolean onFrame(ByteBuf frame, InetSocketAddress sender) {
        if (!sender.equals(endpoint)) {
            return false;
        }
        udpReceivedAt = UdpEventLoop.nowMillis();
        listener.onFrame(frame);
        return true;
    }

    void send(InterfaceSlot slot, long destination, ByteBuf packet) {
        if (status.transport() == Transport.UDP && endpoint != null) {
            RelayFrame.write(socket.append(endpoint, RelayFrame.size(packet)), slot, destination, packet);
        } else if (status.transport() == Transport.TLS && stream != null) {
            stream.send(slot, destination, packet);
        }
    }

    /** Keeps NATs and firewalls open for this relay with a Binding indication, which gets no response (RFC 8445 section 11). */
    void keepAlive() {
        if (endpoint != null) {
            socket.send(endpoint, KEEPALIVE);
        }
    }

    void verify() {
        if (attempts == 0 && UdpEventLoop.nowMillis() - refreshedAt >= MIN_VERIFY_INTERVAL_MILLIS) {
            refresh();
        }
    }

    /**
     * Registers again if the relay has been silent for a while. A TLS handshake would burden an overloaded manager, so this sends
     * only a datagram, unless the manager was down. An open stream needs nothing, because it ends with its relay.
     */
    void verifyIfSilent() {
        long now = UdpEventLoop.nowMillis();
        if (attempts > 0
                || status.transport() == Transport.TLS
                || now - Math.max(requestSentAt, udpReceivedAt) < MAX_SILENCE_MILLIS) {
            return;
        }
        if (wasRefused && status.transport() == Transport.NONE) {
            refresh();
        } else {
            challenges = 0;
            transaction = StunMessage.newTransaction();
            var unused = transmit();
        }
    }

    void reconnect() {
        closeStream();
        retryMillis = FIRST_RETRY_MILLIS;
        refresh();
    }

    void refresh() {
        refreshedAt = UdpEventLoop.nowMillis();
        if (status.transport() == Transport.TLS && stream != null) {
            stream.ping();
        }
        challenges = 0;
        attempts = 0;
        transaction = StunMessage.newTransaction();
        sendRequest();
    }

    private void onTimer() {
        if (attempts == 0) {
            refresh();
        } else if (attempts < (isPatient() ? PATIENT_UDP_ATTEMPTS : UDP_ATTEMPTS)) {
            sendRequest();
        } else {
            fallBackToTls();
        }
    }

    private boolean isPatient() {
        return status.transport() == Transport.UDP && listener.udpWorkedSince(refreshedAt);
    }

    private void sendRequest() {
        if (transmit()) {
            long timeout = Math.min(Math.max(listener.timeoutMillis(), MIN_TIMEOUT_MILLIS), MAX_TIMEOUT_MILLIS);
            timer.schedule(timeout << Math.min(attempts, UDP_ATTEMPTS - 1));
            attempts++;
        }
    }

    /** Sends the current request once. Returns false if there is none, or no key to sign it. */
    private boolean transmit() {
        Bytes key = listener.key();
        if (key == null || transaction == null) {
            return false;
        }
        StunMessage.Builder request =
                StunMessage.builder(StunMessage.REQUEST, transaction).username(self.text());
        if (nonce != null) {
            request.add(StunMessage.NONCE, nonce.toArray());
        }
        byte[] bytes = request.sign(key);
        if (nonce != null && endpoint != null && attempts == 0) {
            socket.send(endpoint, bytes);
        } else {
            candidates().forEach(candidate -> socket.send(candidate, bytes));
        }
        requestSentAt = UdpEventLoop.nowMillis();
        return true;
    }

    /** IPv4 goes first: it shows the NAT mapping, and leaves room for the frame header in a 1,500-byte packet. */
    private List<InetSocketAddress> candidates() {
        boolean onlyV4 = attempts == 0
                && address.endpoints().stream()
                        .anyMatch(candidate -> candidate.address().isV4());
        return address.endpoints().stream()
                .filter(candidate -> candidate.address().isV4() || !onlyV4)
                .map(Endpoint::toSocketAddress)
                .toList();
    }

    void onStunMessage(StunMessage response, InetSocketAddress sender) {
        Bytes key = Objects.equals(response.transaction(), transaction) ? listener.key() : null;
        boolean fromRelay = address.endpoints().contains(Endpoint.of(sender));
        if (key == null || !fromRelay || response.type() == StunMessage.REQUEST || !response.isSignedWith(key)) {
            return;
        }
        endpoint = sender;
        udpReceivedAt = UdpEventLoop.nowMillis();
        nonce = response.attribute(StunMessage.NONCE)
                .filter(value -> value.length() <= MAX_NONCE_BYTES)
                .orElse(null);
        if (response.type() == StunMessage.SUCCESS) {
            transaction = null;
            attempts = 0;
            retryMillis = FIRST_RETRY_MILLIS;
            timer.cancel();
            setStatus(Transport.UDP, response.mappedAddress().orElse(null));
        } else if (nonce != null) {
            repeatWithNonce();
        }
    }

    /** Answers a challenge, but only a few times: behind a NAT that changes its mapping each time, none passes. */
    private void repeatWithNonce() {
        if (++challenges > UDP_ATTEMPTS) {
            fallBackToTls();
        } else {
            attempts = 0;
            transaction = StunMessage.newTransaction();
            sendRequest();
        }
    }

    private void fallBackToTls() {
        attempts = 0;
        transaction = null;
        nonce = null;
        timer.schedule(RelayKeepalive.REFRESH_INTERVAL_MILLIS);
        if (status.transport() == Transport.UDP) {
            closeStream();
            setStatus(Transport.NONE, null);
        }
        if (stream == null) {
            closeStream();
            stream = new HttpRelayStream(self, client, address.api(), loop, new StreamListener());
            stream.open();
        }
    }

    private void closeStream() {
        if (stream != null) {
            stream.close();
            stream = null;
        }
        if (status.transport() == Transport.TLS) {
            setStatus(Transport.NONE, null);
        }
    }

    private void setStatus(Transport transport, @Nullable Endpoint reflexive) {
        RelayStatus updated = new RelayStatus(address.node(), transport, reflexive);
        if (!updated.equals(status)) {
            status = updated;
            listener.onStatusChange(updated);
        }
    }

    void close() {
        timer.cancel();
        transaction = null;
        closeStream();
    }

    private final class StreamListener implements HttpRelayStream.Listener {
        @Override
        public void onOpen() {
            if (status.transport() == Transport.UDP) {
                // UDP has recovered meanwhile, but the relay now sends to the stream.
                refresh();
            } else {
                retryMillis = FIRST_RETRY_MILLIS;
                setStatus(Transport.TLS, null);
            }
        }

        @Override
        public void onFrame(ByteBuf frame) {
            listener.onFrame(frame);
        }

        @Override
        public void onEnd() {
            wasRefused = stream != null && stream.wasRefused();
            stream = null;
            // While a refresh is in progress, the relay may have ended the stream because UDP works again.
            if (status.transport() != Transport.UDP && (attempts == 0 || nonce == null)) {
                setStatus(Transport.NONE, null);
                if (attempts == 0) {
                    timer.schedule(retryMillis);
                }
                retryMillis = Math.min(2 * retryMillis, RelayKeepalive.REFRESH_INTERVAL_MILLIS);
            }
        }
    }
}
