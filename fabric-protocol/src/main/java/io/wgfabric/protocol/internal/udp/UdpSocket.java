package io.wgfabric.protocol.internal.udp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.InternetProtocolFamily;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.unix.IntegerUnixChannelOption;
import io.netty.channel.unix.SegmentedDatagramPacket;
import io.netty.channel.unix.UnixChannelOption;
import io.netty.util.concurrent.FastThreadLocal;
import io.wgfabric.api.net.Address;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A UDP socket that sends and receives datagrams in batches where Linux supports it ({@code UDP_SEGMENT} and
 * {@code UDP_GRO}, see udp(7)). Callers see single datagrams. Confined to its {@link UdpEventLoop}.
 */
public final class UdpSocket implements AutoCloseable {
    private static final Logger LOGGER = System.getLogger(UdpSocket.class.getName());

    /** The largest UDP payload over IPv4, which also limits a batch. */
    private static final int MAX_BATCH_BYTES = 65_507;

    /** The kernel's limit on the datagrams in a batch (UDP_MAX_SEGMENTS). */
    private static final int MAX_BATCH_DATAGRAMS = 64;

    /** The requested size of the kernel's socket buffers. The kernel caps it at {@code net.core.rmem_max}. */
    private static final int KERNEL_BUFFER_BYTES = 4 << 20;

    /**
     * One direct arena with chunks of 1 MiB. Netty's default allocator can free the memory of each large buffer, which
     * on Java 25 takes a handshake with every thread of the JVM.
     */
    private static final PooledByteBufAllocator ALLOCATOR =
            new PooledByteBufAllocator(true, 0, 1, 8192, 7, 0, 0, false);

    /** The buffer for one read, which can return a whole batch. */
    private static final int RECEIVE_BYTES = 1 << 16;

    /** The number of reads after which the other sockets of the loop get their turn. */
    private static final int READS_PER_TURN = 64;

    // The options that control fragmentation, and two of their values; see ip(7) and ipv6(7).
    private static final ChannelOption<Integer> IP_MTU_DISCOVER =
            new IntegerUnixChannelOption("IP_MTU_DISCOVER", 0, 10);
    private static final ChannelOption<Integer> IPV6_MTU_DISCOVER =
            new IntegerUnixChannelOption("IPV6_MTU_DISCOVER", 41, 23);
    private static final int PMTUDISC_WANT = 1;
    private static final int PMTUDISC_DO = 2;

    public interface Receiver {
        /** @param datagram valid only during the call */
        void receive(UdpSocket socket, ByteBuf datagram, InetSocketAddress sender);
    }

    private final Channel channel;
    private final int maxBatchDatagrams;
    private @Nullable Batch batch;
    private boolean flushScheduled;
    private int minBatchBytes;

    /** The socket that sends and receives on behalf of this one, if any. */
    private @Nullable InetSocketAddress forwarder;

    /** Consecutive datagrams to one destination. All have the same size, except that the last may be shorter. */
    private record Batch(ByteBuf content, int datagramBytes, InetSocketAddress destination) {}

    private UdpSocket(Channel channel, int maxBatchDatagrams) {
        this.channel = channel;
        this.maxBatchDatagrams = maxBatchDatagrams;
    }

    /** Opens a socket. A wildcard address serves both IP families. Call it on the loop. */
    public static UdpSocket bind(UdpEventLoop loop, InetSocketAddress address, Receiver receiver) throws IOException {
        return bind(loop, address, receiver, false);
    }

    /**
     * Opens a socket that reaches the network through another process. Each datagram between the two starts with the
     * {@linkplain EndpointCodec remote endpoint}.
     *
     * @param forwarder a socket on the loopback interface
     */
    public static UdpSocket through(UdpEventLoop loop, InetSocketAddress forwarder, Receiver receiver)
            throws IOException {
        UdpSocket opened = bind(loop, new InetSocketAddress(forwarder.getAddress(), 0), (socket, datagram, sender) -> {
            if (sender.equals(forwarder) && datagram.readableBytes() > EndpointCodec.BYTES) {
                InetSocketAddress remote = EndpointCodec.decode(
                        datagram.readSlice(EndpointCodec.BYTES).nioBuffer());
                if (remote.getPort() != 0) {
                    receiver.receive(socket, datagram.slice(), remote);
                }
            }
        });
        opened.forwarder = forwarder;
        return opened;
    }

    /**
     * Opens a second socket on the port of this wildcard socket, for one address of the host. It receives the datagrams
     * for that address, so that responses can leave from it. The wildcard socket would send them from the host's
     * primary address, and the requester's NAT or firewall would drop them.
     *
     * @return empty if the host does not have the address, or this socket has a forwarder
     */
    public Optional<UdpSocket> bindAlias(UdpEventLoop loop, Address address, Receiver receiver) {
        if (forwarder != null) {
            return Optional.empty();
        }
        try {
            // Only processes of the same user can share a port this way.
            channel.config().setOption(reusePort(loop), true);
            return Optional.of(bind(loop, new InetSocketAddress(address.toInetAddress(), port()), receiver, true));
        } catch (IOException | ChannelException e) {
            LOGGER.log(Level.DEBUG, "Not listening on {0}: {1}", address, e.getMessage());
            return Optional.empty();
        }
    }

    private static ChannelOption<Boolean> reusePort(UdpEventLoop loop) {
        return loop.isNative()
                ? UnixChannelOption.SO_REUSEPORT
                : NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT);
    }

    private static UdpSocket bind(UdpEventLoop loop, InetSocketAddress address, Receiver receiver, boolean sharePort)
            throws IOException {
        Channel channel = open(loop, address.getAddress());
        UdpSocket socket = new UdpSocket(channel, loop.isNative() && enableOffload(channel) ? MAX_BATCH_DATAGRAMS : 1);
        channel.config().setAllocator(ALLOCATOR);
        channel.config().setOption(ChannelOption.SO_RCVBUF, KERNEL_BUFFER_BYTES);
        channel.config().setOption(ChannelOption.SO_SNDBUF, KERNEL_BUFFER_BYTES);
        channel.config()
                .setRecvByteBufAllocator(
                        loop.isNative()
                                ? new SharedReceiveBuffer()
                                : new FixedRecvByteBufAllocator(RECEIVE_BYTES).maxMessagesPerRead(READS_PER_TURN));
        if (sharePort) {
            channel.config().setOption(reusePort(loop), true);
        }
        channel.pipeline().addLast(socket.new Reader(receiver));
        // On the loop, both steps complete at once.
        ChannelFuture registered = loop.netty().register(channel);
        ChannelFuture bound = registered.isSuccess() ? channel.bind(address) : registered;
        if (!bound.isSuccess()) {
            socket.close();
            throw new IOException(
                    "cannot listen on UDP port " + address.getPort() + ": " + bound.cause(), bound.cause());
        }
        return socket;
    }

    @SuppressWarnings("deprecation") // Netty 4.1 has no SocketProtocolFamily.
    private static Channel open(UdpEventLoop loop, InetAddress address) throws IOException {
        boolean onlyV4 = address instanceof Inet4Address && !address.isAnyLocalAddress();
        InternetProtocolFamily family = onlyV4 ? InternetProtocolFamily.IPv4 : null;
        try {
            return loop.isNative() ? new EpollDatagramChannel(family) : new NioDatagramChannel(family);
        } catch (ChannelException e) {
            throw new IOException("cannot open a UDP socket: " + e.getMessage(), e);
        }
    }

    /** Returns whether the kernel has UDP offload. It has had GSO for longer than GRO, so one test covers both. */
    private static boolean enableOffload(Channel channel) {
        try {
            return channel.config().setOption(EpollChannelOption.UDP_GRO, true)
                    && EpollDatagramChannel.isSegmentedDatagramPacketSupported();
        } catch (ChannelException e) {
            return false;
        }
    }

    /** Makes this socket send the datagrams of any smaller batch one by one. */
    public void setMinBatchBytes(int bytes) {
        minBatchBytes = bytes;
    }

    public int port() {
        return localAddress().getPort();
    }

    public InetSocketAddress localAddress() {
        return (InetSocketAddress) channel.localAddress();
    }

    public void send(InetSocketAddress destination, byte[] datagram) {
        send(destination, Unpooled.wrappedBuffer(datagram));
    }

    /** Sends a copy of the readable bytes. */
    public void send(InetSocketAddress destination, ByteBuf datagram) {
        append(destination, datagram.readableBytes())
                .writeBytes(datagram, datagram.readerIndex(), datagram.readableBytes());
    }

    /**
     * Sends a copy of the readable bytes outside any batch. A batch stays whole on virtual links, where the receiver's
     * firewall treats all its datagrams like the first.
     */
    public void sendUnbatched(InetSocketAddress destination, ByteBuf datagram) {
        writeBatch();
        send(destination, datagram);
        writeBatch();
    }

    /**
     * Like {@link #sendUnbatched}, but drops the datagram instead of fragmenting it (RFC 8899 section 3). Only the native
     * transport can enforce that, and not through a forwarder.
     */
    public void sendUnfragmented(InetSocketAddress destination, ByteBuf datagram) {
        var option = nextHop(destination).getAddress() instanceof Inet4Address ? IP_MTU_DISCOVER : IPV6_MTU_DISCOVER;
        flush();
        channel.config().setOption(option, PMTUDISC_DO);
        send(destination, datagram);
        flush();
        channel.config().setOption(option, PMTUDISC_WANT);
    }

    /**
     * Starts a datagram and returns the buffer to which the caller must write exactly {@code length} bytes. It is sent
     * when the loop has handled its pending input, or dropped if the network cannot keep up.
     */
    public ByteBuf append(InetSocketAddress destination, int length) {
        return forwarder == null
                ? reserve(destination, length)
                : reserve(destination, EndpointCodec.BYTES + length).writeBytes(EndpointCodec.encode(destination));
    }

    private InetSocketAddress nextHop(InetSocketAddress destination) {
        return forwarder == null ? destination : forwarder;
    }

    private ByteBuf reserve(InetSocketAddress destination, int length) {
        Batch current = batch;
        if (current == null || !fits(current, destination, length)) {
            writeBatch();
            current = new Batch(channel.alloc().ioBuffer(length), length, destination);
            batch = current;
        } else if (current.content().writableBytes() < length) {
            current.content().capacity(MAX_BATCH_BYTES);
        }
        if (!flushScheduled) {
            flushScheduled = true;
            channel.eventLoop().execute(this::flush);
        }
        return current.content();
    }

    private boolean fits(Batch current, InetSocketAddress destination, int length) {
        int size = current.content().readableBytes();
        return length > 0
                && length <= current.datagramBytes()
                && size % current.datagramBytes() == 0
                && size / current.datagramBytes() < maxBatchDatagrams
                && size + length <= MAX_BATCH_BYTES
                && current.destination().equals(destination);
    }

    private void flush() {
        flushScheduled = false;
        writeBatch();
        channel.flush();
    }

    private void writeBatch() {
        Batch full = batch;
        batch = null;
        if (full == null) {
            return;
        }
        if (!channel.isWritable()) {
            channel.flush();
        }
        ByteBuf content = full.content();
        if (!channel.isWritable()) {
            content.release();
        } else if (content.readableBytes() <= full.datagramBytes()) {
            write(content, full.destination());
        } else if (content.readableBytes() < minBatchBytes) {
            writeSeparately(full);
            content.release();
        } else {
            var segments = new SegmentedDatagramPacket(
                    content.retainedDuplicate(), full.datagramBytes(), nextHop(full.destination()));
            var unused = channel.write(segments).addListener(result -> onBatchWritten(full, result.isSuccess()));
        }
    }

    /** The kernel rejects a batch whose datagrams need fragmentation, or whose interface lacks checksum offload. */
    private void onBatchWritten(Batch written, boolean accepted) {
        if (!accepted) {
            writeSeparately(written);
            channel.eventLoop().execute(channel::flush);
        }
        written.content().release();
    }

    private void writeSeparately(Batch datagrams) {
        ByteBuf content = datagrams.content();
        while (content.isReadable()) {
            write(
                    content.readRetainedSlice(Math.min(datagrams.datagramBytes(), content.readableBytes())),
                    datagrams.destination());
        }
    }

    /** A failure, such as an unreachable network, counts as packet loss. */
    private void write(ByteBuf datagram, InetSocketAddress destination) {
        var unused = channel.write(new DatagramPacket(datagram, nextHop(destination)));
    }

    @Override
    public void close() {
        flush();
        var unused = channel.close();
    }

    /**
     * Lets all sockets of a loop read into one buffer, which is possible because a {@link Receiver} keeps no datagram. Every
     * read needs room for a whole batch, and allocating that much costs more than reading a single datagram.
     *
     * <p>Only for the native transport. The NIO transport reads several datagrams before it delivers the first.
     */
    private static final class SharedReceiveBuffer extends DefaultMaxMessagesRecvByteBufAllocator {

        private static final FastThreadLocal<ByteBuf> BUFFER = new FastThreadLocal<>() {
            @Override
            protected ByteBuf initialValue() {
                return ALLOCATOR.ioBuffer(RECEIVE_BYTES);
            }

            @Override
            protected void onRemoval(ByteBuf buffer) {
                buffer.release();
            }
        };

        SharedReceiveBuffer() {
            super(READS_PER_TURN);
        }

        @Override
        public ExtendedHandle newHandle() {
            return new MaxMessageHandle() {
                @Override
                public int guess() {
                    return RECEIVE_BYTES;
                }

                @Override
                public ByteBuf allocate(ByteBufAllocator allocator) {
                    return BUFFER.get().clear().retain();
                }
            };
        }
    }

    private final class Reader extends SimpleChannelInboundHandler<DatagramPacket> {
        private final Receiver receiver;

        Reader(Receiver receiver) {
            super(DatagramPacket.class);
            this.receiver = receiver;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
            if (packet.sender().getPort() != 0 && packet.content().isReadable()) {
                receiver.receive(UdpSocket.this, packet.content(), packet.sender());
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            LOGGER.log(
                    cause instanceof IOException ? Level.DEBUG : Level.ERROR, "Failed to handle a UDP datagram", cause);
        }
    }
}
