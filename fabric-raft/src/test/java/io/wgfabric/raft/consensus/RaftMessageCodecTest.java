package io.wgfabric.raft.consensus;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class RaftMessageCodecTest {
    private static final List<RaftEntry> ENTRIES =
            List.of(new RaftEntry(8, 5, RaftEntry.Kind.COMMAND, 1, 2, new byte[] {1, 2}), RaftEntry.noop(9, 5));
    private static final SnapshotMeta SNAPSHOT = new SnapshotMeta(16, 17, VoterConfiguration.of(List.of("a", "ü")));
    private static final List<RaftMessage> EXAMPLES = List.of(
            new RaftMessage.VoteRequest(1, true, false, 2, 3),
            new RaftMessage.VoteResponse(4, false, true),
            new RaftMessage.AppendRequest(5, 6, 7, 8, 9, ENTRIES),
            new RaftMessage.AppendResponse(10, 11, true, 12, 13),
            new RaftMessage.SnapshotRequest(14, 15, SNAPSHOT, 18, -25, 19, new byte[] {4}),
            new RaftMessage.SnapshotResponse(20, 21, 22, 23),
            new RaftMessage.TimeoutNow(24),
            new RaftMessage.ReadmitRequest(25, 26));

    @Test
    void everyMessageRoundTrips() {
        for (RaftMessage message : EXAMPLES) {
            byte[] bytes = RaftMessageCodec.encode(message);
            RaftMessage decoded = RaftMessageCodec.decode(ByteBuffer.wrap(bytes));
            assertArrayEquals(bytes, RaftMessageCodec.encode(decoded));
            assertEquals(message.getClass(), decoded.getClass());
            assertEquals(message.term(), decoded.term());
        }
    }

    @Test
    void idleFlagOnlyExtendsTheOlderFormat() {
        assertExtends(
                new RaftMessage.AppendRequest(1, 2, 3, 4, 5, List.of(), true),
                new RaftMessage.AppendRequest(1, 2, 3, 4, 5, List.of()));
        assertExtends(
                new RaftMessage.AppendResponse(1, 2, true, 3, 0, true),
                new RaftMessage.AppendResponse(1, 2, true, 3, 0));
    }

    private static void assertExtends(RaftMessage idle, RaftMessage regular) {
        byte[] bytes = RaftMessageCodec.encode(idle);
        assertEquals(idle, RaftMessageCodec.decode(ByteBuffer.wrap(bytes)));
        assertEquals(regular, RaftMessageCodec.decode(ByteBuffer.wrap(bytes, 0, bytes.length - 1)));
    }

    @Test
    void rejectsTruncatedInputAndUnknownVersion() {
        for (RaftMessage message : EXAMPLES) {
            byte[] bytes = RaftMessageCodec.encode(message);
            for (int length = 0; length < bytes.length; length++) {
                ByteBuffer truncated = ByteBuffer.wrap(bytes, 0, length);
                assertThrows(RuntimeException.class, () -> RaftMessageCodec.decode(truncated));
            }
            bytes[0] = 2;
            assertThrows(IllegalArgumentException.class, () -> RaftMessageCodec.decode(ByteBuffer.wrap(bytes)));
        }
    }
}
