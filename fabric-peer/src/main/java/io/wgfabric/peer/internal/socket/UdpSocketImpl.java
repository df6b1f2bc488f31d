package io.wgfabric.peer.internal.socket;

import io.wgfabric.api.net.Address;
import io.wgfabric.peer.internal.netstack.Deadline;
import io.wgfabric.peer.internal.netstack.Netstack;
import io.wgfabric.protocol.internal.udp.EndpointCodec;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocketImpl;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketOption;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A unicast UDP socket on the userspace stack. Thread-safe. */
final class UdpSocketImpl extends DatagramSocketImpl {
    /** The largest UDP payload over IPv4. */
    private static final int MAX_DATAGRAM_BYTES = 65_507;

    private final Netstack netstack;
    private final PortTable ports;
    private final ReopeningChannel channel;
    private final SocketOptionValues options = new SocketOptionValues();
    private volatile @Nullable InetSocketAddress remote;

    UdpSocketImpl(Netstack netstack, PortTable ports) {
        this.netstack = netstack;
        this.ports = ports;
        channel = new ReopeningChannel(netstack, () -> netstack.bindUdp(localPort));
    }

    @Override
    protected void create() {
        // The helper has no socket until this one is bound.
    }

    @Override
    protected void bind(int port, InetAddress wildcard) throws SocketException {
        localPort = ports.bind(port);
        try {
            var unused = channel.get();
        } catch (IOException e) {
            close();
            throw new SocketException(e.getMessage());
        }
    }

    @Override
    protected void connect(InetAddress address, int port) {
        remote = new InetSocketAddress(address, port);
    }

    @Override
    protected void disconnect() {
        remote = null;
    }

    @Override
    protected void send(DatagramPacket packet) throws IOException {
        if (packet.getLength() > MAX_DATAGRAM_BYTES) {
            throw new SocketException("Message too long");
        }
        netstack.requireRouteTo(Address.of(packet.getAddress()));
        ByteBuffer frame = ByteBuffer.allocate(EndpointCodec.BYTES + packet.getLength())
                .put(EndpointCodec.encode((InetSocketAddress) packet.getSocketAddress()))
                .put(packet.getData(), packet.getOffset(), packet.getLength());
        channel.get().send(frame.flip(), Deadline.NONE);
    }

    /** Uses the packet's whole buffer from its offset on. A subclass cannot tell its length from the last datagram's. */
    @Override
    protected void receive(DatagramPacket packet) throws IOException {
        Deadline deadline = options.readDeadline();
        do {
            ByteBuffer frame = channel.read(deadline, ready -> ready.receive(Deadline.NONE));
            InetSocketAddress sender = EndpointCodec.decode(frame);
            if (remote == null || sender.equals(remote)) {
                int length = Math.min(frame.remaining(), packet.getData().length - packet.getOffset());
                frame.get(packet.getData(), packet.getOffset(), length);
                packet.setLength(length);
                packet.setSocketAddress(sender);
                return;
            }
        } while (!deadline.hasPassed());
        throw new SocketTimeoutException("Timed out");
    }

    @Override
    protected synchronized void close() {
        channel.close();
        ports.release(localPort);
        localPort = 0;
    }

    @Override
    public void setOption(int id, Object value) throws SocketException {
        options.set(id, value);
    }

    @Override
    protected <T> void setOption(SocketOption<T> option, T value) throws IOException {
        options.set(SocketOptionValues.idOf(option), value);
    }

    @Override
    public Object getOption(int id) throws SocketException {
        return id == SO_BINDADDR ? OverlaySockets.WILDCARD : options.get(id);
    }

    @Override
    protected <T> T getOption(SocketOption<T> option) throws IOException {
        return option.type().cast(options.get(SocketOptionValues.idOf(option)));
    }

    @Override
    protected Set<SocketOption<?>> supportedOptions() {
        return SocketOptionValues.IDS.keySet();
    }

    @Override
    protected int peek(InetAddress sender) throws IOException {
        throw unsupported();
    }

    @Override
    protected int peekData(DatagramPacket packet) throws IOException {
        throw unsupported();
    }

    @Override
    protected void setTimeToLive(int ttl) throws IOException {
        throw unsupported();
    }

    @Override
    protected int getTimeToLive() throws IOException {
        throw unsupported();
    }

    @Override
    protected void join(InetAddress group) throws IOException {
        throw unsupported();
    }

    @Override
    protected void leave(InetAddress group) throws IOException {
        throw unsupported();
    }

    @Override
    protected void joinGroup(SocketAddress group, NetworkInterface link) throws IOException {
        throw unsupported();
    }

    @Override
    protected void leaveGroup(SocketAddress group, NetworkInterface link) throws IOException {
        throw unsupported();
    }

    @Deprecated
    @Override
    @SuppressWarnings("removal") // The method is still abstract.
    protected void setTTL(byte ttl) throws IOException {
        throw unsupported();
    }

    @Deprecated
    @Override
    @SuppressWarnings("removal") // The method is still abstract.
    protected byte getTTL() throws IOException {
        throw unsupported();
    }

    private static SocketException unsupported() {
        return new SocketException("A peer's UDP socket supports neither multicast nor peeking");
    }
}
