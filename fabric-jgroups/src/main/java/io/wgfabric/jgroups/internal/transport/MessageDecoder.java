package io.wgfabric.jgroups.internal.transport;

import java.io.IOException;
import java.util.Set;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.EmptyMessage;
import org.jgroups.Header;
import org.jgroups.Message;
import org.jgroups.ObjectMessage;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.TpHeader;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.protocols.raft.REDIRECT;
import org.jgroups.protocols.raft.RaftHeader;
import org.jgroups.util.Bits;
import org.jgroups.util.ByteArrayDataInputStream;
import org.jgroups.util.Util;

/**
 * Reads the part of the JGroups wire format that Raft uses. JGroups' own reader instantiates classes that a header or
 * payload names, and allocates whatever size a message claims. This one accepts only the headers of Raft, and checks
 * each length against the bytes that have arrived.
 */
public final class MessageDecoder {
    private static final Set<Class<? extends Header>> HEADERS =
            Set.of(TpHeader.class, RaftHeader.class, REDIRECT.RedirectHeader.class);
    private static final int HAS_DESTINATION = 1;
    private static final int HAS_SOURCE = 2;

    private MessageDecoder() {}

    static Message decode(byte[] bytes) throws IOException, ClassNotFoundException {
        // The version was checked in the handshake, and the flags only repeat whether there is a destination.
        int preamble = Short.BYTES + Byte.BYTES;
        var in = new ByteArrayDataInputStream(bytes, preamble, bytes.length - preamble);
        Message message = switch (in.readShort()) {
            case Message.EMPTY_MSG -> new EmptyMessage();
            case Message.BYTES_MSG -> new BytesMessage();
            case Message.OBJ_MSG -> new ObjectMessage();
            default -> throw new IOException("unexpected message type");
        };
        int addresses = in.readByte();
        in.readShort(); // the flags concern protocols that this stack does not have
        Address destination = (addresses & HAS_DESTINATION) == 0 ? null : Util.readAddress(in);
        Address source = (addresses & HAS_SOURCE) == 0 ? null : Util.readAddress(in);
        message.setDest(destination).setSrc(source);
        for (int headers = in.readShort(); headers > 0; headers--) {
            message.putHeader(in.readShort(), readHeader(in));
        }
        if (message instanceof BytesMessage) {
            byte[] payload = readBytes(in);
            message.setArray(payload, 0, payload.length);
        } else if (message instanceof ObjectMessage) {
            if (in.readByte() == 0 || in.readShort() != ClassConfigurator.getMagicNumber(LogEntries.class)) {
                throw new IOException("unexpected payload");
            }
            message.setObject(readEntries(in));
        }
        return message;
    }

    private static Header readHeader(ByteArrayDataInputStream in) throws IOException, ClassNotFoundException {
        Header header = ClassConfigurator.create(in.readShort());
        if (HEADERS.stream().noneMatch(allowed -> allowed.isInstance(header))) {
            throw new IOException("unexpected header");
        }
        header.readFrom(in);
        return header;
    }

    /** Reads what {@link LogEntries#writeTo} has written. Entries without a command are invalid. */
    public static LogEntries readEntries(ByteArrayDataInputStream in) throws IOException {
        var entries = new LogEntries();
        for (int count = Bits.readIntCompressed(in); count > 0; count--) {
            long term = Bits.readLongCompressed(in);
            if (!in.readBoolean()) {
                throw new IOException("entry without a command");
            }
            entries.add(new LogEntry(term, readBytes(in)));
            in.readBoolean(); // marks a membership change of jgroups-raft, which this engine never executes
        }
        return entries;
    }

    private static byte[] readBytes(ByteArrayDataInputStream in) throws IOException {
        int length = in.readInt();
        if (length < 0 || length > in.limit() - in.position()) {
            throw new IOException("invalid length");
        }
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        return bytes;
    }
}
