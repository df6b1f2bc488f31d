package io.wgfabric.protocol.internal.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.wgfabric.api.nodes.InterfaceSlot;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RelayFrameDecoderTest {
    @Test
    void findsValidFramesHoweverBodyIsSplit() {
        List<String> payloads = List.of("a", "b".repeat(300), "cd");
        ByteBuf body = Unpooled.buffer();
        for (String payload : payloads) {
            // An empty frame and a truncated one.
            body.writeShort(0).writeShort(3).writeZero(3);
            RelayFrame.writeDelimited(
                    body, InterfaceSlot.MAIN, 7, Unpooled.copiedBuffer(payload, StandardCharsets.US_ASCII));
        }

        for (int size = 1; size <= body.readableBytes(); size++) {
            RelayFrameDecoder decoder = new RelayFrameDecoder();
            List<String> decoded = new ArrayList<>();
            for (int offset = 0; offset < body.readableBytes(); offset += size) {
                decoder.decode(
                        body.nioBuffer(offset, Math.min(size, body.readableBytes() - offset)),
                        frame -> decoded.add(RelayFrame.payload(frame).toString(StandardCharsets.US_ASCII)));
            }
            assertEquals(payloads, decoded, "chunks of " + size + " bytes");
        }
    }
}
