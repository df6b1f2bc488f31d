package io.wgfabric.manager.relay;

import io.netty.buffer.ByteBuf;
import io.wgfabric.agent.relay.RelayFrameDecoder;
import io.wgfabric.manager.http.RestRequest;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the frames that a node sends in the body of an HTTP request. It reads more only when it has passed on what it
 * has, so a fast sender is slowed down by TCP. Confined to the relay's event loop.
 */
final class HttpUplink {
    private final RestRequest.BodyStream body;
    private final Executor loop;
    private final Consumer<ByteBuf> receiver;
    private final RelayFrameDecoder decoder = new RelayFrameDecoder();
    private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

    HttpUplink(RestRequest.BodyStream body, Executor loop, Consumer<ByteBuf> receiver) {
        this.body = body;
        this.loop = loop;
        this.receiver = receiver;
    }

    /** Starts reading. The result completes when the body ends or fails, or on {@link #close}. */
    CompletionStage<@Nullable Void> start() {
        read();
        return ended;
    }

    private void read() {
        body.read().whenCompleteAsync((bytes, failure) -> onRead(bytes), loop);
    }

    private void onRead(byte @Nullable [] bytes) {
        if (bytes == null || bytes.length == 0) {
            close();
        } else if (!ended.isDone()) {
            decoder.decode(ByteBuffer.wrap(bytes), receiver);
            read();
        }
    }

    void close() {
        ended.complete(null);
    }
}
