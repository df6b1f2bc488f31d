package io.wgfabric.protocol.internal.relay;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/** Splits an HTTP body into {@link RelayFrame}s. Between calls, it holds less than one frame. Not thread-safe. */
public final class RelayFrameDecoder {
    private final ByteBuf partial = Unpooled.buffer(0);

    /** Passes on the valid frames that the next bytes of the body complete. A frame is readable only during the call. */
    public void decode(ByteBuffer bytes, Consumer<ByteBuf> receiver) {
        ByteBuf in = Unpooled.wrappedBuffer(bytes);
        while (partial.isReadable() && in.isReadable()) {
            partial.writeBytes(in, Math.min(missingBytes(), in.readableBytes()));
            RelayFrame.readDelimited(partial, receiver);
        }
        RelayFrame.readDelimited(in, receiver);
        partial.discardReadBytes().writeBytes(in);
    }

    private int missingBytes() {
        int length = partial.isReadable(RelayFrame.LENGTH_BYTES) ? partial.getUnsignedShort(0) : 0;
        return RelayFrame.LENGTH_BYTES + length - partial.readableBytes();
    }
}
