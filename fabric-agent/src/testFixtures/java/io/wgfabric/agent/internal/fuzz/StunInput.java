package io.wgfabric.agent.internal.fuzz;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.protocol.internal.relay.StunMessage;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** Signs arbitrary bytes as a STUN message, as a malicious member could. */
public final class StunInput {
    /** The placeholder for the ID of a pending transaction, which is random. */
    public static final String TRANSACTION = "{pending-id}";

    private static final int HEADER_BYTES = 20;
    private static final int INTEGRITY_BYTES = 36;
    private static final int INTEGRITY_TYPE_AND_LENGTH = 0x001c_0020;

    private StunInput() {}

    public static StunMessage.Builder builder(int type) {
        return StunMessage.builder(type, Bytes.of(FuzzTestBase.bytes(TRANSACTION)));
    }

    /** Pads a message, corrects its length, and appends MESSAGE-INTEGRITY-SHA256 (RFC 8489 section 14.6). */
    public static byte[] sign(String message, Bytes transaction, Bytes key) {
        byte[] content = FuzzTestBase.bytes(message.replace(TRANSACTION, FuzzTestBase.text(transaction.toArray())));
        byte[] padded = Arrays.copyOf(content, Math.max(HEADER_BYTES, (content.length + 3) & ~3));
        ByteBuffer.wrap(padded).putShort(2, (short) (padded.length + INTEGRITY_BYTES - HEADER_BYTES));
        return ByteBuffer.allocate(padded.length + INTEGRITY_BYTES)
                .put(padded)
                .putInt(INTEGRITY_TYPE_AND_LENGTH)
                .put(StunMessage.hmac(key, padded))
                .array();
    }

    /** Reverses {@link #sign}. */
    public static String withoutSignature(byte[] message) {
        return FuzzTestBase.text(Arrays.copyOf(message, message.length - INTEGRITY_BYTES));
    }
}
