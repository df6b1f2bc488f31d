package io.wgfabric.manager.internal.relay;

import io.netty.buffer.ByteBuf;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.manager.http.RestRequest;
import io.wgfabric.manager.http.RestResponse;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.netmap.NodeVisibility;
import io.wgfabric.protocol.internal.relay.CheckEnvelope;
import io.wgfabric.protocol.internal.relay.RelayFrame;
import io.wgfabric.protocol.internal.relay.RelayKeepalive;
import io.wgfabric.protocol.internal.relay.StunMessage;
import io.wgfabric.protocol.internal.udp.UdpEventLoop;
import io.wgfabric.protocol.internal.udp.UdpSocket;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Forwards {@link RelayFrame}s between the active nodes of a cluster, over UDP and HTTP. The payload is encrypted end to
 * end by WireGuard, and the relay has none of its keys. It needs no quorum. Thread-safe; its state is confined to one
 * event loop.
 *
 * <p>A node has one session, which uses the transport that the node set up last.
 */
public final class Relay implements AutoCloseable {
    private static final int NOT_STUN = -1;
    private static final long BYTES_PER_MEGABIT = 125_000;

    /** The rate for connectivity checks while the relay forwards no traffic. */
    private static final int MIN_MBPS = 1;

    private static final Logger LOGGER = System.getLogger(Relay.class.getName());

    /** How long a session outlives its last refresh. Allows for a late one. */
    private static final long SESSION_TIMEOUT_MILLIS = 3 * RelayKeepalive.MAX_SESSION_AGE_MILLIS;

    /** How long a node has to respond to a check before its NAT mapping is in doubt. */
    private static final long RESPONSE_MILLIS = 200;

    /** The shortest time for which a NAT keeps a mapping. It also limits how often a node is asked to renew one. */
    private static final long MIN_MAPPING_MILLIS = 5_000;

    private final Supplier<FabricStateView> state;
    private final Consumer<NodeId> onContact;
    private final Consumer<NodeId> onSilence;
    private final RelayAuthenticator authenticator;
    private final FairShareLimiter limiter =
            new FairShareLimiter(() -> Math.max(rateMbps(), MIN_MBPS) * BYTES_PER_MEGABIT);
    private final UdpEventLoop loop = new UdpEventLoop("fabric-relay");
    private final UdpEventLoop.Timer expiry = loop.newTimer(this::expireSessions);
    private final HttpDownlink.QueueBudget queueBudget = new HttpDownlink.QueueBudget();
    private final Map<Long, Session> sessions = new ConcurrentHashMap<>();
    private final Map<InetSocketAddress, Session> sessionsByAddress = new HashMap<>();
    private final LongAdder forwardedBytes = new LongAdder();
    private final LongAdder droppedPackets = new LongAdder();

    /** The registration number with which a new session starts. No session that has ended has used it. */
    private long firstRegistration;

    private @Nullable NodeVisibility visibility;

    private static final class Session {
        final NodeId node;
        final long bits;
        final FairShareLimiter.Account traffic = new FairShareLimiter.Account();

        /** Checks have their own share, or a node that exceeds its rate would take the path for broken. */
        final FairShareLimiter.Account checks = new FairShareLimiter.Account();

        @Nullable HttpUplink uplink;

        @Nullable RelayDownlink downlink;

        /** The previous downlink, which may still be writing its last frames. */
        @Nullable HttpDownlink draining;

        /** The address from which frames are accepted. It outlives a UDP downlink, for the frames in flight. */
        @Nullable InetSocketAddress address;

        /** Increases whenever the node sets up or refreshes a transport, which invalidates its earlier requests. */
        long registration;

        long refreshedMillis;

        /** When the node last sent a datagram, and when a check last made the relay wait for one. */
        long receivedMillis;

        long awaitedMillis = Long.MIN_VALUE;

        // The node's status in the cluster state that was checked last.
        @Nullable Revision checked;

        /** Null unless the node is active. */
        NodeVisibility.@Nullable Scope scope;

        boolean wasContacted;

        Session(NodeId node, long registration) {
            this.registration = registration;
            this.node = node;
            bits = RelayFrame.bits(node);
        }
    }

    /**
     * The listeners must not block.
     *
     * @param onContact receives a node when another first sends to it after a change of the state
     * @param onSilence receives a node that does not respond over UDP, and should be asked to register again
     */
    public Relay(
            Supplier<FabricStateView> state,
            RelayKeyIssuer keys,
            Consumer<NodeId> onContact,
            Consumer<NodeId> onSilence) {
        this.onSilence = onSilence;
        this.onContact = onContact;
        this.state = state;
        authenticator = new RelayAuthenticator(keys);

        loop.execute(this::expireSessions);
    }

    /**
     * Starts to accept UDP, and returns the port.
     *
     * @param advertised the addresses that nodes send to, from which the responses must come
     */
    public int listen(InetSocketAddress address, List<Address> advertised) throws IOException {
        return loop.call(() -> {
            UdpSocket socket = UdpSocket.bind(loop, address, this::onDatagram);
            if (address.getAddress().isAnyLocalAddress()) {
                advertised.forEach(alias -> socket.bindAlias(loop, alias, this::onDatagram));
            }
            return socket.port();
        });
    }

    /** Starts to send the frames for an authenticated node to an HTTP response. */
    public void attach(NodeId node, RestResponse.StreamOutput output) {
        loop.execute(() -> {
            Session session = refresh(node);
            var downlink = new HttpDownlink(output, loop, queueBudget, ended -> {
                session.downlink = ended.equals(session.downlink) ? null : session.downlink;
            });
            output.onDisconnect(cause -> loop.execute(() -> downlink.end(cause)));
            setDownlink(session, downlink);
            downlink.start();
        });
    }

    /** Forwards the frames in a request of an authenticated node, until it ends or the node starts another. */
    public CompletionStage<?> forward(NodeId node, RestRequest.BodyStream body) {
        return CompletableFuture.completedFuture(node)
                .thenComposeAsync(sender -> startUplink(refresh(sender), body), loop);
    }

    private CompletionStage<@Nullable Void> startUplink(Session session, RestRequest.BodyStream body) {
        Optional.ofNullable(session.uplink).ifPresent(HttpUplink::close);
        session.uplink = new HttpUplink(body, loop, frame -> {
            session.refreshedMillis = UdpEventLoop.nowMillis();
            return forward(session, frame);
        });
        return session.uplink.start();
    }

    public int sessionCount() {
        return sessions.size();
    }

    public long forwardedBytes() {
        return forwardedBytes.sum();
    }

    /** Returns the number of packets that were dropped because of a sender's share or a full queue. */
    public long droppedPackets() {
        return droppedPackets.sum();
    }

    private void onDatagram(UdpSocket socket, ByteBuf datagram, InetSocketAddress sender) {
        if (!RelayFrame.isValid(datagram)) {
            StunMessage.parse(datagram).ifPresent(request -> register(socket, request, sender));
            return;
        }
        Session session = sessionsByAddress.get(sender);
        if (session != null) {
            session.receivedMillis = UdpEventLoop.nowMillis();
            forward(session, datagram);
        }
    }

    private void register(UdpSocket socket, StunMessage request, InetSocketAddress sender) {
        if (!NodeId.isValid(request.username())) {
            return;
        }
        NodeId node = new NodeId(request.username());
        if (!isActive(state.get(), node)) {
            return;
        }
        Session existing = sessions.get(RelayFrame.bits(node));
        long registration = existing == null ? firstRegistration : existing.registration;
        try {
            authenticator
                    .authenticate(request, node, Endpoint.of(sender), registration, UdpEventLoop.nowMillis())
                    .ifPresent(result -> {
                        if (result.registered()) {
                            Session session = refresh(node);
                            setAddress(session, sender);
                            setDownlink(session, new RelayDownlink.Udp(socket, sender));
                        }
                        socket.send(sender, result.response().toArray());
                    });
        } catch (CryptoException e) {
            LOGGER.log(Level.DEBUG, "Cannot register node {0} with the relay: {1}", node, e.getMessage());
        }
    }

    /** Returns whether the frame was forwarded. */
    private boolean forward(Session source, ByteBuf frame) {
        Session destination = sessions.get(RelayFrame.node(frame));
        RelayDownlink downlink = destination == null ? null : destination.downlink;
        if (destination == null || downlink == null || !mayConnect(source, destination)) {
            return false;
        }
        if (!destination.wasContacted && source.bits != destination.bits) {
            destination.wasContacted = true;
            onContact.accept(destination.node);
        }
        int stunType = CheckEnvelope.unwrap(RelayFrame.payload(frame))
                .map(StunMessage::type)
                .orElse(NOT_STUN);
        if (stunType == StunMessage.REQUEST && downlink instanceof RelayDownlink.Udp) {
            expectResponse(destination);
        }
        boolean isTraffic = stunType == NOT_STUN && source.bits != destination.bits;
        // A relay that is off still delivers the checks that open NATs. Without their responses, no node selects it.
        if ((isTraffic || stunType == StunMessage.SUCCESS) && rateMbps() == 0) {
            return false;
        }
        if (limiter.tryAcquire(
                        isTraffic ? source.traffic : source.checks, frame.readableBytes(), UdpEventLoop.nowMillis())
                && downlink.send(RelayFrame.slot(frame), source.bits, RelayFrame.payload(frame))) {
            forwardedBytes.add(frame.readableBytes());
            return true;
        }
        droppedPackets.increment();
        return false;
    }

    /** Some NATs forget a mapping between two keepalives. Only the node can restore it, and only TCP still reaches it. */
    private void expectResponse(Session session) {
        long now = UdpEventLoop.nowMillis();
        if (now - Math.max(session.receivedMillis, session.awaitedMillis) > MIN_MAPPING_MILLIS) {
            session.awaitedMillis = now;
            loop.newTimer(() -> {
                        if (session.receivedMillis < now) {
                            onSilence.accept(session.node);
                        }
                    })
                    .schedule(RESPONSE_MILLIS);
        }
    }

    private int rateMbps() {
        return state.get()
                .cluster()
                .map(Cluster::meshSettings)
                .orElse(MeshSettings.DEFAULT)
                .relayMbps();
    }

    /** Only nodes that see each other have a tunnel. A frame to the sender itself tests its transport. */
    private boolean mayConnect(Session source, Session destination) {
        FabricStateView view = state.get();
        NodeVisibility.Scope from = scopeOf(source, view);
        NodeVisibility.Scope to = scopeOf(destination, view);
        return from != null && to != null && (source.bits == destination.bits || from.sees(to));
    }

    /** Updates a session from the cluster state. Returns null if its node is no longer active. */
    private NodeVisibility.@Nullable Scope scopeOf(Session session, FabricStateView view) {
        if (!view.revision().equals(session.checked)) {
            session.checked = view.revision();
            session.wasContacted = false;
            NodeVisibility current = NodeVisibility.of(view, visibility);
            visibility = current;
            session.scope = view.node(session.node)
                    .filter(Node::isActive)
                    .map(node -> current.scopeOf(view, node))
                    .orElse(null);
        }
        return session.scope;
    }

    private static boolean isActive(FabricStateView view, NodeId node) {
        return view.node(node).filter(Node::isActive).isPresent();
    }

    private Session refresh(NodeId node) {
        Session session = sessions.computeIfAbsent(RelayFrame.bits(node), bits -> new Session(node, firstRegistration));
        session.refreshedMillis = UdpEventLoop.nowMillis();
        session.receivedMillis = session.refreshedMillis;
        return session;
    }

    private void setAddress(Session session, @Nullable InetSocketAddress address) {
        sessionsByAddress.remove(session.address, session);
        session.address = address;
        if (address != null) {
            sessionsByAddress.put(address, session);
        }
    }

    private static void setDownlink(Session session, RelayDownlink downlink) {
        if (session.downlink instanceof HttpDownlink previous) {
            abort(session.draining, "the relay stream was replaced");
            session.draining = previous;
            previous.close();
        }
        session.downlink = downlink;
        session.registration++;
    }

    private void expireSessions() {
        expiry.schedule(RelayKeepalive.REFRESH_INTERVAL_MILLIS);
        long now = UdpEventLoop.nowMillis();
        for (Session session : List.copyOf(sessions.values())) {
            if (now - session.refreshedMillis > SESSION_TIMEOUT_MILLIS || scopeOf(session, state.get()) == null) {
                remove(session, "the relay session has expired");
            }
        }
    }

    private void remove(Session session, String reason) {
        sessions.remove(session.bits);
        firstRegistration = Math.max(firstRegistration, session.registration);
        setAddress(session, null);
        Optional.ofNullable(session.uplink).ifPresent(HttpUplink::close);
        abort(session.draining, reason);
        abort(session.downlink, reason);
    }

    private static void abort(@Nullable RelayDownlink downlink, String reason) {
        if (downlink instanceof HttpDownlink stream) {
            stream.end(new IOException(reason));
        }
    }

    @Override
    public void close() {
        loop.execute(
                () -> List.copyOf(sessions.values()).forEach(session -> remove(session, "manager is shutting down")));
        loop.close();
    }
}
