package io.wgfabric.raft.net;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.PreferHeapByteBufAllocator;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.wgfabric.raft.net.RaftMemberAddressResolver.DialTarget;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * Dials and accepts TCP connections with Netty, and adds TLS 1.3 and framing. One event loop serves all sockets; TLS
 * handshakes run on separate threads because they take milliseconds of CPU time.
 */
final class NettyTransport implements AutoCloseable {
    private static final int CONNECT_TIMEOUT_MILLIS = 1000;
    /** Limits the bytes buffered for a slow member. Further frames are dropped; higher layers retransmit them. */
    private static final WriteBufferWaterMark WRITE_WATER_MARK = new WriteBufferWaterMark(2 << 20, 4 << 20);
    /** The kernel send buffer size. It is small because data queued in the kernel delays later frames. */
    private static final int SEND_BUFFER_BYTES = 256 << 10;

    /** Allocates on the heap, where TLS needs the bytes. A direct buffer for each read would be costly to free. */
    private static final ByteBufAllocator ALLOCATOR = new PreferHeapByteBufAllocator(UnpooledByteBufAllocator.DEFAULT);

    private static final int MAX_FRAME_BYTES = 16 << 20;
    private static final int MAX_HANDSHAKES = 128;

    interface ConnectionFactory {
        /** Creates the handler for a new Netty channel. For an inbound channel, {@code dialTarget} is null. */
        RaftMemberConnection create(Channel channel, @Nullable DialTarget dialTarget);
    }

    private final TransportConfig config;
    private final ConnectionFactory connectionFactory;
    private final EventLoopGroup eventLoop;
    private final ExecutorService tlsExecutor;

    NettyTransport(TransportConfig config, String member, ConnectionFactory connectionFactory) {
        this.config = config;
        this.connectionFactory = connectionFactory;
        this.eventLoop = new MultiThreadIoEventLoopGroup(
                1, new DefaultThreadFactory("fabric-net-" + member, true), NioIoHandler.newFactory());
        ThreadFactory tlsThreads = new DefaultThreadFactory("fabric-tls-" + member, true);
        this.tlsExecutor =
                new ThreadPoolExecutor(2, 2, 0, TimeUnit.SECONDS, new ArrayBlockingQueue<>(MAX_HANDSHAKES), tlsThreads);
    }

    void listen() throws IOException {
        InetSocketAddress address = config.bind();
        ChannelFuture bindFuture = new ServerBootstrap()
                .group(eventLoop)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childHandler(initializer(null))
                .bind(address)
                .awaitUninterruptibly();
        if (!bindFuture.isSuccess()) {
            throw new IOException(
                    "cannot listen on " + address + ": " + bindFuture.cause().getMessage(), bindFuture.cause());
        }
    }

    ChannelFuture dial(DialTarget target) {
        return new Bootstrap()
                .group(eventLoop)
                .channel(NioSocketChannel.class)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                .handler(initializer(target))
                .connect(target.address);
    }

    private ChannelInitializer<Channel> initializer(@Nullable DialTarget dialTarget) {
        return new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel channel) {
                channel.config().setOption(ChannelOption.TCP_NODELAY, true);
                channel.config().setOption(ChannelOption.SO_SNDBUF, SEND_BUFFER_BYTES);
                channel.config().setWriteBufferWaterMark(WRITE_WATER_MARK).setAllocator(ALLOCATOR);
                RaftMemberConnection connection = connectionFactory.create(channel, dialTarget);
                ChannelPipeline pipeline = channel.pipeline().addLast(connection.activityHandler());
                SSLContext tls = config.tls();
                if (tls != null) {
                    SSLEngine engine = tls.createSSLEngine();
                    engine.setUseClientMode(dialTarget != null);
                    engine.setNeedClientAuth(true);
                    engine.setEnabledProtocols(new String[] {"TLSv1.3"});
                    pipeline.addLast(new SslHandler(engine, false, tlsExecutor));
                }
                pipeline.addLast(new FlushConsolidationHandler(256, true))
                        .addLast(new LengthFieldBasedFrameDecoder(MAX_FRAME_BYTES, 0, 4, 0, 4))
                        .addLast(connection);
            }
        };
    }

    /** Runs a task on the event loop; the task must not block. */
    void execute(Runnable task) {
        eventLoop.execute(task);
    }

    void schedulePeriodic(long millis, Runnable task) {
        var unused = eventLoop.scheduleWithFixedDelay(task, 0, millis, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        eventLoop.shutdownGracefully(50, 1000, TimeUnit.MILLISECONDS).awaitUninterruptibly(2000);
        tlsExecutor.shutdownNow();
    }
}
