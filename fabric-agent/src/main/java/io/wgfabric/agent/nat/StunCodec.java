package io.wgfabric.agent.nat;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes STUN Binding messages (RFC 8489). A client uses them to discover its public address. The format
 * is wire-compatible with RFC 5389. No credentials are used, because a response reveals only the client's own address.
 * Stateless; malformed input never causes an exception.
 */
public final class StunCodec {
    /** The default server port (RFC 8489 section 8). */
    public static final int PORT = 3478;

    /** The maximum accepted message size, which fits the minimum IPv4 MTU (RFC 8489 section 6.1). */
    public static final int MAX_BYTES = 548;

    public static final int TRANSACTION_BYTES = 12;

    private static final int HEADER_BYTES = 20;
    private static final int MAGIC_COOKIE = 0x2112_a442;

    private static final int REQUEST = 0x0001;
    private static final int SUCCESS = 0x0101;
    private static final int ERROR = 0x0111;

    private static final int MESSAGE_INTEGRITY = 0x0008;
    private static final int ERROR_CODE = 0x0009;
    private static final int UNKNOWN_ATTRIBUTES = 0x000a;
    private static final int MESSAGE_INTEGRITY_SHA256 = 0x001c;
    private static final int XOR_MAPPED_ADDRESS = 0x0020;
    private static final int SOFTWARE = 0x8022;
    private static final int FINGERPRINT = 0x8028;

    /**
     * The STUN attribute types that this codec recognizes. They include MAPPED-ADDRESS, USERNAME, REALM, NONCE,
     * PASSWORD-ALGORITHM and USERHASH.
     */
    private static final Set<Integer> KNOWN_ATTRIBUTES =
            Set.of(0x0001, 0x0006, ERROR_CODE, UNKNOWN_ATTRIBUTES, 0x0014, 0x0015, 0x001d, 0x001e, XOR_MAPPED_ADDRESS);

    /** The lowest comprehension-optional STUN attribute type (RFC 8489 section 14). */
    private static final int FIRST_OPTIONAL_ATTRIBUTE = 0x8000;

    private static final int FINGERPRINT_MASK = 0x5354_554e;
    private static final int FINGERPRINT_BYTES = 8;
    private static final int HMAC_SHA1_BYTES = 20;
    private static final int HMAC_SHA256_BYTES = 32;
    private static final int IPV4 = 1;
    private static final int IPV6 = 2;
    private static final int UNKNOWN_ATTRIBUTE = 420;
    private static final int MAX_LISTED_ATTRIBUTES = 4;

    /**
     * The value of the STUN SOFTWARE attribute. It pads a request to the length of any response, which prevents
     * amplification attacks.
     */
    private static final byte[] SOFTWARE_NAME = "wgfabric STUN client".getBytes(StandardCharsets.US_ASCII);

    /** A parsed STUN message. {@code unknown} lists the unrecognized comprehension-required attributes. */
    private record StunMessage(
            int type, Bytes transaction, @Nullable Endpoint mapped, boolean hasFingerprint, List<Integer> unknown) {}

    private StunCodec() {}

    /** Returns a STUN Binding request. The transaction ID must be 12 random bytes, to prevent spoofing. */
    public static byte[] request(Bytes transaction) {
        ByteBuffer message = startMessage(REQUEST, transaction);
        message.putShort((short) SOFTWARE)
                .putShort((short) SOFTWARE_NAME.length)
                .put(SOFTWARE_NAME);
        return finishMessage(message, true);
    }

    /** Returns the response to a STUN Binding request, at most 52 bytes long, or empty for any other datagram. */
    public static Optional<byte[]> respond(byte[] datagram, Endpoint from) {
        StunMessage request = parse(datagram);
        if (request == null || request.type() != REQUEST) {
            return Optional.empty();
        }
        if (!request.unknown().isEmpty()) {
            return Optional.of(errorResponse(request));
        }
        ByteBuffer message = startMessage(SUCCESS, request.transaction());
        byte[] address = xorAddress(from.address().bytes(), request.transaction());
        message.putShort((short) XOR_MAPPED_ADDRESS)
                .putShort((short) (4 + address.length))
                .putShort((short) (from.address().isV4() ? IPV4 : IPV6))
                .putShort((short) (from.port() ^ MAGIC_COOKIE >>> 16))
                .put(address);
        return Optional.of(finishMessage(message, request.hasFingerprint()));
    }

    /**
     * Builds a STUN Unknown Attribute error response (RFC 8489 section 6.3.1.1). It is never larger than a success
     * response.
     */
    private static byte[] errorResponse(StunMessage request) {
        ByteBuffer message = startMessage(ERROR, request.transaction());
        message.putShort((short) ERROR_CODE)
                .putShort((short) 4)
                .putShort((short) 0)
                .put((byte) (UNKNOWN_ATTRIBUTE / 100))
                .put((byte) (UNKNOWN_ATTRIBUTE % 100));
        int count = Math.min(MAX_LISTED_ATTRIBUTES, request.unknown().size());
        message.putShort((short) UNKNOWN_ATTRIBUTES).putShort((short) (2 * count));
        for (int i = 0; i < count; i++) {
            message.putShort(request.unknown().get(i).shortValue());
        }
        pad(message);
        return finishMessage(message, request.hasFingerprint());
    }

    /**
     * Extracts the public endpoint from a STUN response. Empty unless the datagram is a success response to the given
     * transaction.
     */
    public static Optional<Endpoint> mappedAddress(byte[] datagram, Bytes transaction) {
        StunMessage response = parse(datagram);
        if (response == null
                || response.type() != SUCCESS
                || !response.transaction().equals(transaction)
                || !response.unknown().isEmpty()) {
            return Optional.empty();
        }
        return Optional.ofNullable(response.mapped());
    }

    private static ByteBuffer startMessage(int type, Bytes transaction) {
        if (transaction.length() != TRANSACTION_BYTES) {
            throw new IllegalArgumentException("transaction ID must be " + TRANSACTION_BYTES + " bytes long");
        }
        return ByteBuffer.allocate(MAX_BYTES)
                .putShort((short) type)
                .putShort((short) 0)
                .putInt(MAGIC_COOKIE)
                .put(transaction.toArray());
    }

    private static byte[] finishMessage(ByteBuffer message, boolean withFingerprint) {
        int attributes = message.position() - HEADER_BYTES;
        message.putShort(2, (short) (withFingerprint ? attributes + FINGERPRINT_BYTES : attributes));
        if (withFingerprint) {
            int fingerprint = fingerprint(message, message.position());
            message.putShort((short) FINGERPRINT).putShort((short) 4).putInt(fingerprint);
        }
        byte[] bytes = new byte[message.position()];
        message.get(0, bytes);
        return bytes;
    }

    private static void pad(ByteBuffer message) {
        while (message.position() % 4 != 0) {
            message.put((byte) 0);
        }
    }

    /** Computes the STUN FINGERPRINT (RFC 8489 section 14.7). The header's length must already include it. */
    private static int fingerprint(ByteBuffer message, int length) {
        CRC32 crc = new CRC32();
        crc.update(message.duplicate().position(0).limit(length));
        return (int) crc.getValue() ^ FINGERPRINT_MASK;
    }

    /** XORs an address with the magic cookie and the transaction ID (RFC 8489 section 14.2). */
    private static byte[] xorAddress(byte[] address, Bytes transaction) {
        ByteBuffer mask =
                ByteBuffer.allocate(4 + TRANSACTION_BYTES).putInt(MAGIC_COOKIE).put(transaction.toArray());
        byte[] masked = new byte[address.length];
        for (int i = 0; i < address.length; i++) {
            masked[i] = (byte) (address[i] ^ mask.get(i));
        }
        return masked;
    }

    private static @Nullable StunMessage parse(byte[] datagram) {
        if (datagram.length < HEADER_BYTES || datagram.length > MAX_BYTES || datagram.length % 4 != 0) {
            return null;
        }
        ByteBuffer in = ByteBuffer.wrap(datagram);
        int type = in.getShort();
        int length = Short.toUnsignedInt(in.getShort());
        if (type < 0 || type >= 0x4000 || length != datagram.length - HEADER_BYTES || in.getInt() != MAGIC_COOKIE) {
            return null;
        }
        byte[] id = new byte[TRANSACTION_BYTES];
        in.get(id);
        return parseAttributes(in, type, Bytes.of(id));
    }

    private static @Nullable StunMessage parseAttributes(ByteBuffer in, int type, Bytes transaction) {
        Endpoint mapped = null;
        boolean signed = false;
        boolean hasFingerprint = false;
        List<Integer> unknown = new ArrayList<>();
        while (in.hasRemaining()) {
            int start = in.position();
            int attribute = Short.toUnsignedInt(in.getShort());
            int length = Short.toUnsignedInt(in.getShort());
            int padded = length + 3 & ~3;
            if (padded > in.remaining() || hasFingerprint) {
                return null;
            }
            byte[] value = new byte[length];
            in.get(value).position(start + 4 + padded);
            if (attribute == FINGERPRINT) {
                if (length != 4 || ByteBuffer.wrap(value).getInt() != fingerprint(in, start)) {
                    return null;
                }
                hasFingerprint = true;
            } else if (attribute == MESSAGE_INTEGRITY || attribute == MESSAGE_INTEGRITY_SHA256) {
                if (length > (attribute == MESSAGE_INTEGRITY ? HMAC_SHA1_BYTES : HMAC_SHA256_BYTES)) {
                    return null;
                }
                signed = true;
            } else if (!signed && attribute == XOR_MAPPED_ADDRESS && mapped == null) {
                mapped = parseEndpoint(value, transaction);
            } else if (!signed && attribute < FIRST_OPTIONAL_ATTRIBUTE && !KNOWN_ATTRIBUTES.contains(attribute)) {
                // Attributes after MESSAGE-INTEGRITY are ignored (RFC 8489 section 14.5).
                unknown.add(attribute);
            }
        }
        return new StunMessage(type, transaction, mapped, hasFingerprint, unknown);
    }

    private static @Nullable Endpoint parseEndpoint(byte[] value, Bytes transaction) {
        boolean v4 = value.length == 8 && value[1] == IPV4;
        boolean v6 = value.length == 20 && value[1] == IPV6;
        if (!v4 && !v6) {
            return null;
        }
        ByteBuffer in = ByteBuffer.wrap(value, 2, value.length - 2);
        int port = Short.toUnsignedInt(in.getShort()) ^ MAGIC_COOKIE >>> 16;
        byte[] address = new byte[in.remaining()];
        in.get(address);
        return port == 0 ? null : new Endpoint(Address.of(xorAddress(address, transaction)), port);
    }
}
