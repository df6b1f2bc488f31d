package io.wgfabric.peer.internal.proxy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderResultProvider;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.util.ReferenceCountUtil;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.util.function.ToIntFunction;

/** Runs a Netty decoder or encoder on a blocking connection, because overlay sockets have no channel. Not thread-safe. */
final class MessageCodec implements Closeable {
    private static final ByteBufAllocator HEAP = new UnpooledByteBufAllocator(false, true);
    private static final byte NEWLINE = '\n';

    /** The estimated memory of a decoded header, besides its text. */
    private static final int HEADER_OVERHEAD_BYTES = 128;

    private static final int MAX_STEP_BYTES = 8 << 10;
    private static final int MAX_STEP_LINES = MAX_STEP_BYTES / HEADER_OVERHEAD_BYTES;

    private final Connection connection;
    private final EmbeddedChannel channel = new EmbeddedChannel();

    MessageCodec(Connection connection, ChannelHandler codec) {
        this.connection = connection;
        channel.config().setAllocator(HEAP);
        channel.pipeline().addLast(codec);
    }

    /** Reads one short message, and none of the bytes after it. */
    static <T> T readOne(Connection connection, ChannelHandler decoder, Class<T> type) throws IOException {
        try (var codec = new MessageCodec(connection, decoder)) {
            return codec.read(type, input -> 1);
        }
    }

    static void writeOne(Connection connection, ChannelHandler encoder, Object message) throws IOException {
        try (var codec = new MessageCodec(connection, encoder)) {
            codec.write(message);
        }
    }

    /** Reads the head of an HTTP message line by line, because another protocol may follow it. */
    <T extends HttpMessage> T readHead(Class<T> type) throws IOException {
        return read(type, input -> {
            int length = input.bytesBefore(NEWLINE);
            return length < 0 ? input.readableBytes() : length + 1;
        });
    }

    /** Reads in small steps, because the decoder retains whatever part of the next head follows the body. */
    HttpContent readContent() throws IOException {
        return read(HttpContent.class, input -> {
            int limit = Math.min(input.readableBytes(), MAX_STEP_BYTES);
            int length = 0;
            for (int lines = 0; length < limit && lines < MAX_STEP_LINES; length++) {
                lines += input.getByte(input.readerIndex() + length) == NEWLINE ? 1 : 0;
            }
            return length;
        });
    }

    boolean hasMessage() {
        return !channel.inboundMessages().isEmpty();
    }

    private <T> T read(Class<T> type, ToIntFunction<ByteBuf> stepBytes) throws IOException {
        int retainedBytes = 0;
        while (!hasMessage()) {
            connection.reserve(retainedBytes - ProxyLimits.SMALL_BUFFER_BYTES);
            ByteBuf input = connection.input();
            if (!input.isReadable()) {
                throw new EOFException("the connection was closed before the end of the message");
            }
            byte[] step = new byte[stepBytes.applyAsInt(input)];
            input.readBytes(step);
            if (!channel.writeInbound(Unpooled.wrappedBuffer(step))) {
                for (byte each : step) {
                    // The decoder keeps a copy of the longest line.
                    retainedBytes += each == NEWLINE ? HEADER_OVERHEAD_BYTES : 2;
                }
            }
        }
        DecoderResultProvider message = channel.readInbound();
        if (message.decoderResult().isFailure() || !type.isInstance(message)) {
            ReferenceCountUtil.release(message);
            // The cause may quote a header with a secret.
            throw new IOException("the message is malformed or too large");
        }
        return type.cast(message);
    }

    /** Writes and releases a message. */
    void write(Object message) throws IOException {
        channel.writeOutbound(message);
        ByteBuf encoded = Unpooled.wrappedBuffer(1, channel.outboundMessages().toArray(ByteBuf[]::new));
        channel.outboundMessages().clear();
        try {
            connection.write(encoded);
        } finally {
            encoded.release();
        }
    }

    @Override
    public void close() {
        channel.finishAndReleaseAll();
    }
}
