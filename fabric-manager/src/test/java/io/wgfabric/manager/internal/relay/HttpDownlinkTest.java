package io.wgfabric.manager.internal.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.manager.http.RestResponse;
import io.wgfabric.protocol.internal.relay.RelayFrame;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class HttpDownlinkTest {
    private static final ByteBuf PACKET = Unpooled.wrappedBuffer(new byte[1_400]);

    private final Deque<Runnable> loop = new ArrayDeque<>();
    private final Deque<Consumer<@Nullable Throwable>> pendingWrites = new ArrayDeque<>();
    private final ByteBuf written = Unpooled.buffer();
    private final List<HttpDownlink> ended = new ArrayList<>();

    private final HttpDownlink downlink = new HttpDownlink(
            new RestResponse.StreamOutput() {
                @Override
                public void write(ByteBuffer bytes, boolean last, Consumer<@Nullable Throwable> callback) {
                    written.writeBytes(bytes);
                    pendingWrites.add(callback);
                }

                @Override
                public void end(@Nullable Throwable failure) {}
            },
            loop::add,
            new HttpDownlink.QueueBudget(),
            ended::add);

    private void completeWrites() {
        while (!loop.isEmpty() || !pendingWrites.isEmpty()) {
            if (loop.isEmpty()) {
                pendingWrites.remove().accept(null);
            } else {
                loop.remove().run();
            }
        }
    }

    private long offer(long sender, int packets) {
        return IntStream.range(0, packets)
                .filter(i -> downlink.send(InterfaceSlot.MAIN, sender, PACKET))
                .count();
    }

    @Test
    void bulkSenderLeavesRoomForOthers() {
        assertTrue(offer(1, 10_000) * PACKET.readableBytes() <= HttpDownlink.SHARED_QUEUE_BYTES);
        assertEquals(5, offer(2, 5));
    }

    @Test
    void stalledReceiverHoldsBoundedMemory() {
        long accepted =
                LongStream.range(0, 1_000).map(sender -> offer(sender, 100)).sum();
        assertTrue(accepted * PACKET.readableBytes() <= HttpDownlink.MAX_QUEUE_BYTES);
    }

    @Test
    void closeDeliversQueuedFrames() {
        downlink.start();
        loop.remove().run();
        offer(7, 3);
        downlink.close();
        completeWrites();

        List<Long> sources = new ArrayList<>();
        RelayFrame.readDelimited(written, frame -> sources.add(RelayFrame.node(frame)));
        assertEquals(List.of(7L, 7L, 7L), sources);
        assertEquals(List.of(downlink), ended);
    }
}
