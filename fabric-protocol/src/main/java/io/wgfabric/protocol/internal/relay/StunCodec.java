package io.wgfabric.protocol.internal.relay;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.net.Endpoint;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The unauthenticated STUN Binding exchange (RFC 8489), with which a client discovers its public address. It needs no
 * credentials, because a response reveals only the client's own address. Stateless; malformed input never causes an
 * exception.
 */
public final class StunCodec {
    /** The default server port (RFC 8489 section 8). */
    public static final int PORT = 3478;

    private static final int UNKNOWN_ATTRIBUTES = 0x000a;
    private static final int SOFTWARE = 0x8022;

    /** The attribute types of RFC 8489. The unnamed ones are MAPPED-ADDRESS, REALM, PASSWORD-ALGORITHM and USERHASH. */
    private static final Set<Integer> KNOWN_ATTRIBUTES = Set.of(
            0x0001,
            StunMessage.USERNAME,
            StunMessage.ERROR_CODE,
            UNKNOWN_ATTRIBUTES,
            0x0014,
            StunMessage.NONCE,
            0x001d,
            0x001e,
            StunMessage.XOR_MAPPED_ADDRESS);

    /** The lowest comprehension-optional STUN attribute type (RFC 8489 section 14). */
    private static final int FIRST_OPTIONAL_ATTRIBUTE = 0x8000;

    private static final int UNKNOWN_ATTRIBUTE = 420;

    /** Keeps an error response as small as a success response. */
    private static final int MAX_LISTED_ATTRIBUTES = 4;

    /**
     * The value of the STUN SOFTWARE attribute. It pads a request to the length of any response, which prevents
     * amplification attacks.
     */
    private static final byte[] SOFTWARE_NAME = "wgfabric STUN client".getBytes(StandardCharsets.US_ASCII);

    private StunCodec() {}

    /** Returns a STUN Binding request. The transaction ID must be 12 random bytes, to prevent spoofing. */
    public static byte[] request(Bytes transaction) {
        return StunMessage.builder(StunMessage.REQUEST, transaction)
                .add(SOFTWARE, SOFTWARE_NAME)
                .build(true);
    }

    /** Returns the response to a STUN Binding request, at most 52 bytes long, or empty for any other datagram. */
    public static Optional<byte[]> respond(byte[] datagram, Endpoint from) {
        return StunMessage.parse(datagram)
                .filter(request -> request.type() == StunMessage.REQUEST)
                .map(request -> respond(request, from).build(request.hasFingerprint()));
    }

    private static StunMessage.Builder respond(StunMessage request, Endpoint from) {
        List<Integer> unknown = unknownAttributes(request);
        if (unknown.isEmpty()) {
            return StunMessage.builder(StunMessage.SUCCESS, request.transaction())
                    .mappedAddress(from);
        }
        // RFC 8489 section 6.3.1.1.
        ByteBuffer listed = ByteBuffer.allocate(Short.BYTES * unknown.size());
        unknown.forEach(type -> listed.putShort(type.shortValue()));
        return StunMessage.builder(StunMessage.ERROR, request.transaction())
                .error(UNKNOWN_ATTRIBUTE)
                .add(UNKNOWN_ATTRIBUTES, listed.array());
    }

    /**
     * Extracts the public endpoint from a STUN response. Empty unless the datagram is a success response to the given
     * transaction.
     */
    public static Optional<Endpoint> mappedAddress(byte[] datagram, Bytes transaction) {
        return StunMessage.parse(datagram)
                .filter(response -> response.type() == StunMessage.SUCCESS
                        && response.transaction().equals(transaction)
                        && unknownAttributes(response).isEmpty())
                .flatMap(StunMessage::mappedAddress);
    }

    private static List<Integer> unknownAttributes(StunMessage message) {
        return message.attributeTypes().stream()
                .filter(type -> type < FIRST_OPTIONAL_ATTRIBUTE && !KNOWN_ATTRIBUTES.contains(type))
                .limit(MAX_LISTED_ATTRIBUTES)
                .toList();
    }
}
