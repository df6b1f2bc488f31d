package io.wgfabric.raft.node;

import java.io.IOException;
import java.util.Set;
import org.jgroups.Header;
import org.jgroups.Message;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.TP;
import org.jgroups.util.ByteArrayDataInputStream;
import org.jgroups.util.Util;

/**
 * Checks inbound JGroups messages against an allowlist before JGroups deserializes them. Only what the protocols of
 * {@link JGroupsStack} exchange is allowed: bytes, numbers, their own headers, digests and lists of missing sequence
 * numbers. JGroups would instantiate any class named in a message or header, so one compromised member could otherwise
 * run code on the others.
 */
final class JGroupsMessageFilter {
    private static final Set<Short> ALLOWED_TYPES =
            Set.of(Message.BYTES_MSG, Message.EMPTY_MSG, Message.LONG_MSG, Message.OBJ_MSG);

    /** The JGroups magic numbers of the allowed header classes, from {@code jg-magic-map.xml}. */
    private static final Set<Short> ALLOWED_HEADERS = Set.of(
            (short) 53, // PingHeader
            (short) 55, // GMS
            (short) 56, // STABLE
            (short) 59, // flow control
            (short) 60, // transport
            (short) 62, // FD_ALL3
            (short) 75, // MERGE3
            (short) 78, // NAKACK2
            (short) 82, // UNICAST3
            (short) 94); // VERIFY_SUSPECT2

    /** The JGroups class ID of {@code SeqnoList}. This filter allows that class as an object payload. */
    private static final short SEQNO_LIST = 15;

    private static final Set<Short> DIGESTS = Set.of((short) 9, (short) 10);

    private static final int MAX_HEADERS = 16;
    private static final int VERSION_BYTES = 2;
    private static final byte HAS_DESTINATION = 1;
    private static final byte HAS_SOURCE = 2;

    private JGroupsMessageFilter() {}

    /** Returns whether a serialized JGroups message contains only allowlisted types, headers and payloads. */
    static boolean isAllowed(byte[] message) {
        try {
            ByteArrayDataInputStream in =
                    new ByteArrayDataInputStream(message, VERSION_BYTES, message.length - VERSION_BYTES);
            if (Util.isFlagSet(in.readByte(), TP.LIST)) {
                return false; // members never send message batches
            }
            short type = in.readShort();
            if (!ALLOWED_TYPES.contains(type)) {
                return false;
            }
            byte addressFlags = in.readByte();
            in.readShort(); // flags
            if (Util.isFlagSet(addressFlags, HAS_DESTINATION)) {
                Util.readAddress(in);
            }
            if (Util.isFlagSet(addressFlags, HAS_SOURCE)) {
                Util.readAddress(in);
            }
            int headerCount = in.readShort();
            if (headerCount < 0 || headerCount > MAX_HEADERS) {
                return false;
            }
            for (int i = 0; i < headerCount; i++) {
                in.readShort(); // protocol ID
                short magic = in.readShort();
                if (!ALLOWED_HEADERS.contains(magic)) {
                    return false;
                }
                ((Header) ClassConfigurator.create(magic)).readFrom(in);
            }
            return type != Message.OBJ_MSG || isAllowedObject(in);
        } catch (IOException | ClassNotFoundException | RuntimeException e) {
            return false;
        }
    }

    private static boolean isAllowedObject(ByteArrayDataInputStream in) throws IOException {
        if (in.readByte() != 1) {
            return false;
        }
        short magic = in.readShort();
        // The list starts with its size in bits and allocates that much memory, so bound the size.
        return magic == SEQNO_LIST ? in.readInt() <= in.available() * Byte.SIZE : DIGESTS.contains(magic);
    }
}
