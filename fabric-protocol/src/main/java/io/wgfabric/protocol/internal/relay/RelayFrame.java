package io.wgfabric.protocol.internal.relay;

import io.netty.buffer.ByteBuf;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.nodes.InterfaceSlot;
import java.math.BigInteger;
import java.util.function.Consumer;

/**
 * The header that precedes each relayed WireGuard packet or connectivity check.
 *
 * <pre>
 * byte 0      0x80 for the main interface, 0x81 for the spare
 * byte 1      the version, 1
 * bytes 2-9   a node ID: the destination on the way to the relay, and the source on the way from it
 * </pre>
 *
 * <p>The first two bytes distinguish a frame from STUN and WireGuard messages on the same port. A UDP datagram holds
 * one frame. In an HTTP body, each frame is preceded by its length as an unsigned 16-bit integer. Integers are
 * big-endian.
 */
public final class RelayFrame {
    /** The path at which a node receives frames with GET, and sends them with POST. */
    public static final String HTTP_PATH = "/v1/relay/frames";

    public static final int HEADER_BYTES = 10;

    /** The size of the length prefix in an HTTP body. */
    public static final int LENGTH_BYTES = 2;

    /** The largest payload, which fits a WireGuard packet of a 9,000-byte jumbo frame. */
    public static final int MAX_PAYLOAD_BYTES = 9_216;

    private static final int MAIN_TYPE = 0x8001;
    private static final int SPARE_TYPE = 0x8101;
    private static final int BASE32HEX_RADIX = 32;

    private RelayFrame() {}

    /** Returns the 64 bits that a node ID encodes; the inverse of {@link NodeId#of}. */
    public static long bits(NodeId node) {
        return new BigInteger(node.text().substring("n-".length()), BASE32HEX_RADIX).longValue();
    }

    /** Returns whether the readable bytes are a frame with a payload. The accessors require this. */
    public static boolean isValid(ByteBuf frame) {
        int payloadBytes = frame.readableBytes() - HEADER_BYTES;
        if (payloadBytes < 1 || payloadBytes > MAX_PAYLOAD_BYTES) {
            return false;
        }
        int type = frame.getUnsignedShort(frame.readerIndex());
        return type == MAIN_TYPE || type == SPARE_TYPE;
    }

    public static InterfaceSlot slot(ByteBuf frame) {
        return frame.getUnsignedShort(frame.readerIndex()) == MAIN_TYPE ? InterfaceSlot.MAIN : InterfaceSlot.SPARE;
    }

    public static long node(ByteBuf frame) {
        return frame.getLong(frame.readerIndex() + Short.BYTES);
    }

    public static ByteBuf payload(ByteBuf frame) {
        return frame.slice(frame.readerIndex() + HEADER_BYTES, frame.readableBytes() - HEADER_BYTES);
    }

    public static int size(ByteBuf payload) {
        return HEADER_BYTES + payload.readableBytes();
    }

    /** Writes a frame. The payload is not consumed. */
    public static void write(ByteBuf out, InterfaceSlot slot, long node, ByteBuf payload) {
        out.writeShort(slot == InterfaceSlot.MAIN ? MAIN_TYPE : SPARE_TYPE)
                .writeLong(node)
                .writeBytes(payload, payload.readerIndex(), payload.readableBytes());
    }

    /** Writes a frame with its length prefix. */
    public static void writeDelimited(ByteBuf out, InterfaceSlot slot, long node, ByteBuf payload) {
        write(out.writeShort(size(payload)), slot, node, payload);
    }

    /** Consumes all complete length-prefixed frames, and passes on the valid ones. */
    public static void readDelimited(ByteBuf in, Consumer<ByteBuf> receiver) {
        while (in.isReadable(LENGTH_BYTES) && in.isReadable(LENGTH_BYTES + in.getUnsignedShort(in.readerIndex()))) {
            ByteBuf frame = in.readSlice(in.readUnsignedShort());
            if (isValid(frame)) {
                receiver.accept(frame);
            }
        }
    }
}
