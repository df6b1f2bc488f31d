package io.wgfabric.protocol.internal.relay;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Optional;

/**
 * Gives a connectivity check the shape of a WireGuard data message (WireGuard paper, section 5.4.6). A firewall that
 * drops WireGuard's data therefore drops the checks too, and a padded check shows whether a packet of its size passes.
 *
 * <pre>
 * bytes 0-3    4, 0, 0, 0: the type of a data message
 * bytes 4-7    the length of the check, big-endian, in place of the receiver index
 * bytes 8-15   all bits set: a counter that WireGuard never uses (REJECT_AFTER_MESSAGES, section 6.1)
 * bytes 16-    the check, followed by zeros
 * </pre>
 */
public final class CheckEnvelope {
    private static final int DATA_TYPE = 4;
    private static final int LENGTH_OFFSET = 4;
    private static final int COUNTER_OFFSET = 8;
    private static final int HEADER_BYTES = 16;
    private static final long UNUSED_COUNTER = -1;

    /** WireGuard pads a packet to a multiple of this size, but not beyond the MTU of its interface. */
    public static final int PADDING_BYTES = 16;

    private CheckEnvelope() {}

    /** Returns the datagram for an encoded check, padded to at least the given size. */
    public static ByteBuf wrap(byte[] check, int minBytes) {
        int padded = HEADER_BYTES + check.length + Math.floorMod(-check.length, PADDING_BYTES);
        return Unpooled.wrappedBuffer(new byte[Math.max(padded, minBytes)])
                .setIntLE(0, DATA_TYPE)
                .setInt(LENGTH_OFFSET, check.length)
                .setLong(COUNTER_OFFSET, UNUSED_COUNTER)
                .setBytes(HEADER_BYTES, check);
    }

    /** Returns the check in the readable bytes without consuming them, or empty if they are anything else. */
    public static Optional<StunMessage> unwrap(ByteBuf datagram) {
        int start = datagram.readerIndex();
        if (!datagram.isReadable(HEADER_BYTES) || datagram.getLong(start + COUNTER_OFFSET) != UNUSED_COUNTER) {
            return Optional.empty();
        }
        long length = datagram.getUnsignedInt(start + LENGTH_OFFSET);
        return length > datagram.readableBytes() - HEADER_BYTES
                ? Optional.empty()
                : StunMessage.parse(datagram.slice(start + HEADER_BYTES, (int) length));
    }
}
