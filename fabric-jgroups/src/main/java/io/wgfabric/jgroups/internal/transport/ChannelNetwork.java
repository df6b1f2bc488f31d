package io.wgfabric.jgroups.internal.transport;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.Event;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.fork.ForkChannel;
import org.jgroups.protocols.FORK;
import org.jgroups.protocols.ReliableUnicast;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;
import org.jgroups.util.ExtendedUUID;
import org.jgroups.util.MessageBatch;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;

/**
 * Connects Raft members through an application's JGroups channel, so that they need no port of their own. A connection
 * is a sequence of reliable unicast messages on a {@code FORK} stack.
 *
 * <p>The channel's other members are not disturbed: a channel that can host a Raft member marks its address, and only
 * marked addresses receive messages. They are not trusted either, because TLS runs inside each connection. Thread-safe.
 */
public final class ChannelNetwork implements MemberNetwork {
    /** The name of the fork stack, and the key that marks an address. */
    private static final String NAME = "wgfabric";

    private static final String CLOSED = "the JChannel is closed; create a new channel, and start a new manager on it";

    // A message consists of one of these types, a connection ID and the payload.
    private static final byte OPEN = 0;
    private static final byte DATA = 1;
    private static final byte CLOSE = 2;
    private static final int HEADER_BYTES = 1 + Long.BYTES;

    private record ConnectionKey(Address peer, long id) {}

    private final JChannel channel;
    private final ForkEndpoint endpoint = new ForkEndpoint();
    private final Map<ConnectionKey, ChannelSocket> sockets = new ConcurrentHashMap<>();
    private final AtomicReference<@Nullable Consumer<Socket>> acceptor = new AtomicReference<>();

    private ChannelNetwork(JChannel channel) {
        this.channel = channel;
    }

    /**
     * Prepares a channel, or returns the network of one that is already prepared. Adds {@code FORK} to the stack if it
     * is missing. The application remains responsible for connecting and closing the channel.
     *
     * @throws IllegalArgumentException if the channel has been connected or closed, is a {@link ForkChannel}, or has no
     *     reliable unicast
     */
    public static synchronized ChannelNetwork of(JChannel channel) {
        if (channel instanceof ForkChannel) {
            throw new IllegalArgumentException(
                    "the JChannel is a ForkChannel; pass its main channel instead, before that connects");
        }
        if (channel.isClosed()) {
            throw new IllegalArgumentException(CLOSED);
        }
        ProtocolStack stack = channel.getProtocolStack();
        FORK fork = stack.findProtocol(FORK.class);
        Protocol existing = fork == null ? null : fork.get(NAME);
        if (existing != null) {
            return ((ForkEndpoint) existing.getUpProtocol()).network();
        }
        if (channel.getAddress() != null) {
            throw new IllegalArgumentException("the JChannel is already connected; pass it to the manager"
                    + " first, and then connect it or start the cache manager that uses it");
        }
        if (stack.getProtocols().stream()
                .noneMatch(protocol -> protocol instanceof UNICAST3 || protocol instanceof ReliableUnicast)) {
            throw new IllegalArgumentException("the JChannel does not retransmit unicast messages; add UNICAST3");
        }
        if (fork == null) {
            fork = new FORK().processStateEvents(false);
            fork.setProtocolStack(stack);
            stack.insertProtocolAtTop(fork);
        }
        var network = new ChannelNetwork(channel);
        try {
            fork.createForkStack(NAME, List.of(network.endpoint), true);
        } catch (Exception e) {
            throw new IllegalArgumentException("cannot add a fork stack to the JChannel: " + e.getMessage(), e);
        }
        // The value is text because JGroups prints it wherever it prints the address, including in thread names.
        channel.addAddressGenerator(() -> ExtendedUUID.randomUUID().put(NAME, Util.stringToBytes("1")));
        return network;
    }

    /** Returns why the channel cannot carry messages now and what to do about it, or empty if it can. */
    public Optional<String> problem() {
        if (channel.isConnected()) {
            return Optional.empty();
        }
        return Optional.of(
                channel.isClosed()
                        ? CLOSED
                        : "the JChannel is not connected; connect it, or start the cache manager that uses it"
                                + " (Infinispan uses it only if the cache manager is created from a ConfigurationBuilderHolder)");
    }

    @Override
    public Closeable listen(Consumer<Socket> newAcceptor) throws IOException {
        if (!acceptor.compareAndSet(null, newAcceptor)) {
            throw new IOException("another manager is running on this JChannel; give each manager its own channel");
        }
        return () -> acceptor.compareAndSet(newAcceptor, null);
    }

    @Override
    public List<? extends SocketAddress> memberAddresses() {
        View view = channel.getView();
        return view == null
                ? List.of()
                : view.getMembers().stream()
                        .filter(member -> member instanceof ExtendedUUID uuid && uuid.keyExists(NAME))
                        .filter(member -> !member.equals(channel.getAddress()))
                        .map(ChannelAddress::new)
                        .toList();
    }

    @Override
    public @Nullable InetSocketAddress advertisedAddress() {
        return null;
    }

    @Override
    public Socket connect(SocketAddress address, int failures) throws IOException {
        if (!(address instanceof ChannelAddress target)) {
            throw new IOException(address + " is not on the application's channel");
        }
        var key = new ConnectionKey(target.member, ThreadLocalRandom.current().nextLong());
        ChannelSocket socket = open(key);
        send(key, OPEN, ByteBuffer.allocate(0));
        return socket;
    }

    private ChannelSocket open(ConnectionKey key) {
        return sockets.computeIfAbsent(
                key,
                unused -> new ChannelSocket(new ChannelAddress(key.peer()), payload -> send(key, DATA, payload), () -> {
                    if (sockets.remove(key) != null) {
                        send(key, CLOSE, ByteBuffer.allocate(0));
                    }
                }));
    }

    /**
     * Sends a message if the peer is in the view. JGroups would retransmit one to a former member for a minute, and its
     * attempts to connect would delay the application's messages. Bypasses flow control, so that a paused manager cannot
     * use up the application's credits.
     */
    private void send(ConnectionKey key, byte type, ByteBuffer payload) {
        View view = channel.getView();
        if (view != null && view.containsMember(key.peer())) {
            byte[] bytes = ByteBuffer.allocate(HEADER_BYTES + payload.remaining())
                    .put(type)
                    .putLong(key.id())
                    .put(payload)
                    .array();
            endpoint.down(new BytesMessage(key.peer(), bytes).setFlag(Message.Flag.NO_FC));
        }
    }

    private void receive(Message message) {
        if (!message.hasArray() || message.getLength() < HEADER_BYTES) {
            return;
        }
        int offset = message.getOffset();
        ByteBuffer header = ByteBuffer.wrap(message.getArray(), offset, HEADER_BYTES);
        byte type = header.get();
        var key = new ConnectionKey(message.getSrc(), header.getLong());
        ChannelSocket socket = sockets.get(key);
        Consumer<Socket> currentAcceptor = acceptor.get();
        if (socket != null && type == DATA) {
            socket.receive(Arrays.copyOfRange(message.getArray(), offset + HEADER_BYTES, offset + message.getLength()));
        } else if (socket != null && type == CLOSE) {
            end(key);
        } else if (socket == null && type == OPEN && currentAcceptor != null) {
            currentAcceptor.accept(open(key));
        } else if (socket == null && type != CLOSE) {
            send(key, CLOSE, ByteBuffer.allocate(0));
        }
    }

    private void end(ConnectionKey key) {
        ChannelSocket socket = sockets.remove(key);
        if (socket != null) {
            socket.receiveEnd();
        }
    }

    /** The only protocol of the fork stack. */
    private final class ForkEndpoint extends Protocol {
        ChannelNetwork network() {
            return ChannelNetwork.this;
        }

        /** Ends the connections to members that have left, so that a restarted one need not wait for a timeout. */
        @Override
        public @Nullable Object up(Event event) {
            if (event.getType() == Event.VIEW_CHANGE) {
                View view = event.getArg();
                sockets.keySet().stream()
                        .filter(key -> !view.containsMember(key.peer()))
                        .forEach(ChannelNetwork.this::end);
            }
            return null;
        }

        @Override
        public @Nullable Object up(Message message) {
            receive(message);
            return null;
        }

        @Override
        public void up(MessageBatch batch) {
            batch.forEach(ChannelNetwork.this::receive);
        }
    }

    /** A member of the application's channel. */
    private static final class ChannelAddress extends SocketAddress {
        private static final long serialVersionUID = 1L;

        private final transient Address member;

        ChannelAddress(Address member) {
            this.member = member;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof ChannelAddress address && member.equals(address.member);
        }

        @Override
        public int hashCode() {
            return member.hashCode();
        }

        @Override
        public String toString() {
            return member.toString();
        }
    }
}
