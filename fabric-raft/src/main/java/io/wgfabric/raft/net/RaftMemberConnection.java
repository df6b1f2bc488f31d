package io.wgfabric.raft.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import io.wgfabric.raft.net.RaftMemberAddressResolver.DialTarget;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * A TCP connection to another Raft member. All methods except {@link #send} run on the event loop. A frame consists of
 * a length (4 bytes), a {@link FrameType} code (1 byte) and the payload.
 */
final class RaftMemberConnection extends ChannelDuplexHandler {
    private static final int HEADER_BYTES = 5;
    private static final int TYPE_OFFSET = 4;

    private final RaftConnectionManager manager;
    private final Channel channel;
    /** The address that was dialed, or null for an inbound connection. */
    private final @Nullable DialTarget dialTarget;

    private final long createdAt;
    private final KeepaliveMonitor keepalive;
    private @Nullable RaftMemberHandshake handshake;
    private X509Certificate @Nullable [] peerCertificates;
    private boolean wasOpen;

    RaftMemberConnection(RaftConnectionManager manager, Channel channel, @Nullable DialTarget dialTarget, long now) {
        this.manager = manager;
        this.channel = channel;
        this.dialTarget = dialTarget;
        this.createdAt = now;
        this.keepalive = new KeepaliveMonitor(now);
    }

    /** Returns a Netty handler that reports incoming data to the keepalive monitor. Partial frames count too. */
    ChannelInboundHandlerAdapter activityHandler() {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                keepalive.onRead(manager.now());
                context.fireChannelRead(message);
            }
        };
    }

    @Nullable DialTarget dialTarget() {
        return dialTarget;
    }

    long createdAt() {
        return createdAt;
    }

    boolean wasOpen() {
        return wasOpen;
    }

    String host() {
        return channel.remoteAddress() instanceof InetSocketAddress remote ? remote.getHostString() : "";
    }

    @Nullable RaftMemberHandshake handshake() {
        return handshake;
    }

    /** Returns the peer's certificate chain, leaf first, or null without TLS. */
    X509Certificate @Nullable [] peerCertificates() {
        return peerCertificates;
    }

    /** Sends the protocol handshake after the TLS handshake, or immediately without TLS. */
    @Override
    public void channelActive(ChannelHandlerContext context) {
        wasOpen = true;
        SslHandler tls = context.pipeline().get(SslHandler.class);
        if (tls == null) {
            sendHandshake();
        } else {
            tls.handshakeFuture().addListener(future -> {
                if (future.isSuccess()) {
                    try {
                        peerCertificates =
                                (X509Certificate[]) tls.engine().getSession().getPeerCertificates();
                        sendHandshake();
                    } catch (SSLPeerUnverifiedException | ClassCastException e) {
                        abort();
                    }
                } else {
                    manager.onError(this, future.cause()); // the TLS handler sends an alert and closes
                }
            });
        }
    }

    private void sendHandshake() {
        if (manager.isAuthorized(this)) {
            send(FrameType.HANDSHAKE, manager.localHandshake().encode());
        } else {
            abort();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) throws IOException {
        ByteBuf frame = (ByteBuf) message;
        try {
            if (channel.isOpen()) { // closed if an earlier frame aborted the connection
                handleFrame(FrameType.of(frame.readUnsignedByte()), ByteBufUtil.getBytes(frame));
            }
        } finally {
            frame.release();
        }
    }

    private void handleFrame(FrameType type, byte[] payload) throws IOException {
        keepalive.onFrame(type != FrameType.PONG);
        RaftMemberHandshake current = handshake;
        if (type == FrameType.HANDSHAKE) {
            RaftMemberHandshake received = RaftMemberHandshake.decode(payload);
            handshake = received;
            if (current == null) {
                manager.onHandshake(this, received);
            } else if (current.withBootstrapId(received.bootstrapId()).equals(received)) {
                manager.onHandshakeUpdate();
            } else {
                throw new IOException("remote Raft member changed its identity after the handshake");
            }
        } else if (current == null) {
            throw new IOException("the remote Raft member sent a frame before completing the handshake");
        } else if (type != FrameType.PONG && type != FrameType.PING) {
            manager.onFrame(this, current.member(), type, payload);
        }
    }

    /**
     * Sends a frame to the remote Raft member. Thread-safe. Returns false without sending if the write buffer is full.
     */
    boolean send(FrameType type, byte[] payload) {
        if (!channel.isWritable()) {
            return false;
        }
        ByteBuf header = Unpooled.buffer(HEADER_BYTES, HEADER_BYTES)
                .writeInt(1 + payload.length)
                .writeByte(type.code());
        var unused = channel.writeAndFlush(
                Unpooled.wrappedBuffer(header, Unpooled.wrappedBuffer(payload)), channel.voidPromise());
        return true;
    }

    @Override
    public void write(ChannelHandlerContext context, Object frame, ChannelPromise promise) {
        keepalive.onWrite(manager.now(), ((ByteBuf) frame).getByte(TYPE_OFFSET) != FrameType.PONG.code());
        var unused = context.write(frame, promise);
    }

    void tick(long now, long timeoutMillis) {
        switch (keepalive.check(now, timeoutMillis)) {
            case NONE -> {}
            case SEND_PONG -> send(FrameType.PONG, new byte[0]);
            case SEND_PING -> send(FrameType.PING, new byte[0]);
            case CLOSE -> {
                manager.onKeepaliveTimeout(this);
                abort();
            }
        }
    }

    void excludePause(long millis) {
        keepalive.excludePause(millis);
    }

    /**
     * Closes the connection immediately and discards pending writes. The close starts at the first pipeline context to
     * bypass TLS, which would send close_notify and wait for a peer that may be dead.
     */
    void abort() {
        if (!channel.isOpen()) {
            return;
        }
        channel.config().setOption(ChannelOption.SO_LINGER, 0);
        ChannelHandlerContext first = channel.pipeline().firstContext();
        var unused = first == null ? channel.close() : first.close();
    }

    /** Closes the connection after pending writes. */
    void closeGracefully() {
        var unused = channel.close();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        manager.onError(this, cause);
        if (handshake == null) {
            closeGracefully();
        } else {
            abort();
        }
    }

    @Override
    public String toString() {
        RaftMemberHandshake current = handshake;
        return (current == null ? "unidentified peer" : current.member()) + " at " + channel.remoteAddress();
    }
}
