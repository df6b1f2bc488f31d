package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.jgroups.internal.storage.SnapshotFile;
import io.wgfabric.jgroups.internal.transport.MessageDecoder;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.Message;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.util.ByteArrayDataInputStream;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A message for which jgroups-raft has no equivalent. It travels as a JGroups message without a Raft header: a type (1
 * byte), then the fields. Any of them may be lost, duplicated or delayed.
 */
@SuppressWarnings("ArrayRecordComponent")
sealed interface ControlMessage {
    void writeTo(DataOutput out) throws IOException;

    /** A message about the sender's state. It is valid only for members of the same history. */
    sealed interface FromHistory extends ControlMessage {
        /** Returns the sender's {@link io.wgfabric.jgroups.internal.storage.DurableLog#history}. */
        long history();
    }

    /** The payload of {@link io.wgfabric.core.internal.log.ReplicatedLog#broadcast}. */
    record Datagram(byte[] payload) implements ControlMessage {
        @Override
        public void writeTo(DataOutput out) throws IOException {
            write(out, 0);
            out.write(payload);
        }
    }

    /** Tells a member the sender's generation, so that the one that is behind can catch up. */
    record GenerationNotice(long history, long generation) implements FromHistory {
        @Override
        public void writeTo(DataOutput out) throws IOException {
            write(out, 1, history, generation);
        }
    }

    /** Requests what follows the sender's commit index, or the rest of a snapshot of which it has a part. */
    record FetchRequest(long id, long generation, long commitIndex, int snapshotChecksum, int snapshotOffset)
            implements ControlMessage {
        public FetchRequest {
            if (commitIndex < 0) {
                throw new IllegalArgumentException("negative commit index");
            }
        }

        @Override
        public void writeTo(DataOutput out) throws IOException {
            write(out, 2, id, generation, commitIndex, snapshotChecksum, snapshotOffset);
        }
    }

    /** Answers a {@link FetchRequest} with committed entries of one generation. None means that the fetch is over. */
    record FetchedEntries(long history, long id, long previousIndex, long previousTerm, LogEntries entries)
            implements FromHistory {
        @Override
        public void writeTo(DataOutput out) throws IOException {
            write(out, 3, history, id, previousIndex, previousTerm);
            entries.writeTo(out);
        }
    }

    /** Answers a {@link FetchRequest} for entries that have been compacted. */
    record FetchedChunk(long history, long id, SnapshotFile.Chunk chunk) implements FromHistory {
        @Override
        public void writeTo(DataOutput out) throws IOException {
            write(out, 4, history, id, chunk.checksum(), chunk.fileBytes(), chunk.offset());
            out.write(chunk.bytes());
        }
    }

    /** Asks the leader for an index that covers every acknowledged command. */
    record ReadIndexRequest(long id) implements ControlMessage {
        @Override
        public void writeTo(DataOutput out) throws IOException {
            write(out, 5, id);
        }
    }

    record ReadIndexResponse(long id, long index) implements ControlMessage {
        @Override
        public void writeTo(DataOutput out) throws IOException {
            write(out, 6, id, index);
        }
    }

    /** Asks a voter to confirm that it is still in the leader's term. */
    record TermCheck(long term, long round) implements ControlMessage {
        @Override
        public void writeTo(DataOutput out) throws IOException {
            write(out, 7, term, round);
        }
    }

    record TermConfirmation(long term, long round) implements ControlMessage {
        @Override
        public void writeTo(DataOutput out) throws IOException {
            write(out, 8, term, round);
        }
    }

    /** Asks the leader of a term to make a member a voter, or to remove it. */
    record VoterRequest(long term, String member, boolean votes) implements ControlMessage {
        @Override
        public void writeTo(DataOutput out) throws IOException {
            write(out, 9, term);
            out.writeUTF(member);
            out.writeBoolean(votes);
        }
    }

    private static void write(DataOutput out, int type, long... fields) throws IOException {
        out.writeByte(type);
        for (long field : fields) {
            out.writeLong(field);
        }
    }

    /** Returns this as a message to one member, or to all others if the destination is null. */
    default Message toMessage(@Nullable Address destination) {
        var out = new ByteArrayDataOutputStream(64, true);
        try {
            writeTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        var message = new BytesMessage(destination, out.buffer(), 0, out.position());
        return destination == null ? message.setFlag(Message.TransientFlag.DONT_LOOPBACK) : message;
    }

    static ControlMessage of(Message message) throws IOException {
        var in = new ByteArrayDataInputStream(message.getArray(), message.getOffset(), message.getLength());
        return switch (in.readByte()) {
            case 0 -> new Datagram(in.readAllBytes());
            case 1 -> new GenerationNotice(in.readLong(), in.readLong());
            case 2 -> new FetchRequest(in.readLong(), in.readLong(), in.readLong(), readInt(in), readInt(in));
            case 3 ->
                new FetchedEntries(
                        in.readLong(), in.readLong(), in.readLong(), in.readLong(), MessageDecoder.readEntries(in));
            case 4 ->
                new FetchedChunk(
                        in.readLong(),
                        in.readLong(),
                        new SnapshotFile.Chunk(readInt(in), readInt(in), readInt(in), in.readAllBytes()));
            case 5 -> new ReadIndexRequest(in.readLong());
            case 6 -> new ReadIndexResponse(in.readLong(), in.readLong());
            case 7 -> new TermCheck(in.readLong(), in.readLong());
            case 8 -> new TermConfirmation(in.readLong(), in.readLong());
            case 9 -> new VoterRequest(in.readLong(), in.readUTF(), in.readBoolean());
            default -> throw new IOException("unknown message type");
        };
    }

    private static int readInt(DataInput in) throws IOException {
        return Math.toIntExact(in.readLong());
    }
}
