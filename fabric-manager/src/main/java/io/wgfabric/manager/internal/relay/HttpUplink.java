package io.wgfabric.manager.internal.relay;

import io.netty.buffer.ByteBuf;
import io.wgfabric.manager.http.RestRequest;
import io.wgfabric.protocol.internal.relay.RelayFrame;
import io.wgfabric.protocol.internal.relay.RelayFrameDecoder;
import io.wgfabric.protocol.internal.udp.UdpEventLoop;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the frames that a node sends in the body of an HTTP request. It reads more only when it has passed on what it
 * has, so a fast sender is slowed down by TCP. Confined to the relay's event loop.
 */
final class HttpUplink {
    /** The pause after a read's worth of bytes that were not forwarded. It bounds the work that a sender can waste. */
    private static final long PAUSE_MILLIS = 10;

    private final RestRequest.BodyStream body;
    private final UdpEventLoop loop;
    private final Predicate<ByteBuf> forwarder;
    private final RelayFrameDecoder decoder = new RelayFrameDecoder();
    private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

    private int unforwardedBytes;

    /** @param forwarder returns whether it has forwarded the frame */
    HttpUplink(RestRequest.BodyStream body, UdpEventLoop loop, Predicate<ByteBuf> forwarder) {
        this.body = body;
        this.loop = loop;
        this.forwarder = forwarder;
    }

    /** Starts reading. The result completes when the body ends or fails, or on {@link #close}. */
    CompletionStage<@Nullable Void> start() {
        read();
        return ended;
    }

    private void read() {
        if (!ended.isDone()) {
            body.read().whenCompleteAsync((bytes, failure) -> onRead(bytes), loop);
        }
    }

    private void onRead(byte @Nullable [] bytes) {
        if (bytes == null || bytes.length == 0) {
            close();
        } else if (!ended.isDone()) {
            unforwardedBytes += bytes.length;
            decoder.decode(ByteBuffer.wrap(bytes), this::forward);
            if (unforwardedBytes < RestRequest.BodyStream.READ_BYTES) {
                read();
            } else {
                unforwardedBytes = 0;
                loop.newTimer(this::read).schedule(PAUSE_MILLIS);
            }
        }
    }

    private void forward(ByteBuf frame) {
        if (forwarder.test(frame)) {
            unforwardedBytes -= RelayFrame.LENGTH_BYTES + frame.readableBytes();
        }
    }

    void close() {
        ended.complete(null);
    }
}
