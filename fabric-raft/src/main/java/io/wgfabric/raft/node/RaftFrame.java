package io.wgfabric.raft.node;

import io.wgfabric.raft.consensus.RaftMessage;
import io.wgfabric.raft.consensus.RaftMessageCodec;
import io.wgfabric.raft.consensus.RaftStepOutput.RejectReason;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A network message between two Raft members, such as a consensus message or a forwarded command. It consists of a
 * version (1 byte), a type (1 byte) and the record's fields, big-endian, with the variable-length field last. Decoding
 * instantiates only these records and never uses Java serialization.
 */
public sealed interface RaftFrame {

    record ConsensusMessage(RaftMessage message) implements RaftFrame {}

    /** A command forwarded to the leader of a specific term. */
    @SuppressWarnings("ArrayRecordComponent") // shared bytes, never compared
    record ForwardedProposal(long term, long origin, long requestId, byte[] command) implements RaftFrame {}

    /** Reports that the leader did not append a forwarded command and never will. */
    record ProposalRejection(long term, long requestId) implements RaftFrame {}

    /** A request to the Raft leader. {@code kind} selects a linearizable read or a membership change. */
    record QueryRequest(long requestId, PendingRaftQuery.Kind kind, String member) implements RaftFrame {}

    /**
     * The leader's response to a {@link QueryRequest}. It has either the log index to wait for or a rejection reason.
     */
    record QueryResponse(long requestId, @Nullable RejectReason rejectReason, long index) implements RaftFrame {}

    /** An application payload with best-effort delivery. */
    @SuppressWarnings("ArrayRecordComponent") // shared bytes, never compared
    record Datagram(byte[] bytes) implements RaftFrame {}

    byte VERSION = 1;

    static byte[] encode(RaftFrame frame) {
        if (frame instanceof ConsensusMessage f) {
            return bytes(1, RaftMessageCodec.encode(f.message()));
        } else if (frame instanceof ForwardedProposal f) {
            return bytes(2, f.command(), f.term(), f.origin(), f.requestId());
        } else if (frame instanceof ProposalRejection f) {
            return bytes(3, new byte[0], f.term(), f.requestId());
        } else if (frame instanceof QueryRequest f) {
            byte[] member = f.member().getBytes(StandardCharsets.UTF_8);
            return bytes(4, member, f.requestId(), f.kind().code());
        } else if (frame instanceof QueryResponse f) {
            RejectReason rejectReason = f.rejectReason();
            return bytes(5, new byte[0], f.requestId(), rejectReason == null ? 0 : rejectReason.code(), f.index());
        } else if (frame instanceof Datagram f) {
            return bytes(6, f.bytes());
        }
        throw new IllegalArgumentException("unknown frame type: " + frame);
    }

    private static byte[] bytes(int type, byte[] tail, long... fields) {
        byte[] bytes = new byte[2 + 8 * fields.length + tail.length];
        ByteBuffer out = ByteBuffer.wrap(bytes).put(VERSION).put((byte) type);
        for (long number : fields) {
            out.putLong(number);
        }
        out.put(tail);
        return bytes;
    }

    static RaftFrame decode(byte[] bytes, int offset, int length) {
        ByteBuffer in = ByteBuffer.wrap(bytes, offset, length);
        int version = in.get();
        if (version != VERSION) {
            throw new IllegalArgumentException("unsupported frame version " + version);
        }
        int type = in.get();
        return switch (type) {
            case 1 -> new ConsensusMessage(RaftMessageCodec.decode(in));
            case 2 -> new ForwardedProposal(in.getLong(), in.getLong(), in.getLong(), readRemaining(in));
            case 3 -> new ProposalRejection(in.getLong(), in.getLong());
            case 4 ->
                new QueryRequest(
                        in.getLong(), queryKindOf(in.getLong()), new String(readRemaining(in), StandardCharsets.UTF_8));
            case 5 -> new QueryResponse(in.getLong(), rejectReasonOf(in.getLong()), in.getLong());
            case 6 -> new Datagram(readRemaining(in));
            default -> throw new IllegalArgumentException("unknown frame type " + type);
        };
    }

    private static byte[] readRemaining(ByteBuffer in) {
        byte[] remaining = new byte[in.remaining()];
        in.get(remaining);
        return remaining;
    }

    private static PendingRaftQuery.Kind queryKindOf(long code) {
        for (PendingRaftQuery.Kind kind : PendingRaftQuery.Kind.values()) {
            if (kind.code() == code) {
                return kind;
            }
        }
        throw new IllegalArgumentException("unknown query kind " + code + " in a Raft frame from another member");
    }

    private static @Nullable RejectReason rejectReasonOf(long code) {
        for (RejectReason rejectReason : RejectReason.values()) {
            if (rejectReason.code() == code) {
                return rejectReason;
            }
        }
        if (code != 0) {
            throw new IllegalArgumentException(
                    "unknown rejection code " + code + " in a Raft frame from another member");
        }
        return null;
    }
}
