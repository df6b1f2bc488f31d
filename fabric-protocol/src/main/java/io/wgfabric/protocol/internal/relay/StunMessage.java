package io.wgfabric.protocol.internal.relay;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.zip.CRC32;
import org.bouncycastle.crypto.digests.SHA256Digest;
import org.bouncycastle.crypto.macs.HMac;
import org.bouncycastle.crypto.params.KeyParameter;
import org.jspecify.annotations.Nullable;

/**
 * A STUN Binding message (RFC 8489), wire-compatible with RFC 5389. Immutable. Malformed input never causes an
 * exception.
 */
public final class StunMessage {
    /** The maximum message size, which fits the minimum IPv4 MTU (RFC 8489 section 6.1). */
    public static final int MAX_BYTES = 548;

    public static final int TRANSACTION_BYTES = 12;

    // Message types (RFC 8489 section 5).
    public static final int REQUEST = 0x0001;
    public static final int INDICATION = 0x0011;
    public static final int SUCCESS = 0x0101;
    public static final int ERROR = 0x0111;

    // Attribute types (RFC 8489 section 18.3, RFC 8656 section 18).
    public static final int USERNAME = 0x0006;
    public static final int DATA = 0x0013;
    public static final int NONCE = 0x0015;

    /** The error code that asks the sender to repeat its request with a new nonce (RFC 8489 section 14.8). */
    public static final int STALE_NONCE = 438;

    private static final int ERROR_CODE = 0x0009;
    private static final int XOR_MAPPED_ADDRESS = 0x0020;
    private static final int MESSAGE_INTEGRITY = 0x0008;
    private static final int MESSAGE_INTEGRITY_SHA256 = 0x001c;
    private static final int FINGERPRINT = 0x8028;

    private static final int HEADER_BYTES = 20;
    private static final int ATTRIBUTE_HEADER_BYTES = 4;
    private static final int MAGIC_COOKIE = 0x2112_a442;
    private static final int FINGERPRINT_MASK = 0x5354_554e;
    private static final int HMAC_SHA1_BYTES = 20;
    private static final int HMAC_SHA256_BYTES = 32;
    private static final int IPV4 = 1;
    private static final int IPV6 = 2;

    private static final SecureRandom RANDOM = new SecureRandom();

    private final byte[] datagram;

    /** The first value of each attribute type. Those after the integrity attribute are ignored (section 14.5). */
    private final Map<Integer, Bytes> attributes;

    /** The offset of MESSAGE-INTEGRITY-SHA256, or -1. */
    private final int integrityOffset;

    private StunMessage(byte[] datagram, Map<Integer, Bytes> attributes, int integrityOffset) {
        this.datagram = datagram;
        this.attributes = attributes;
        this.integrityOffset = integrityOffset;
    }

    /** Returns a transaction ID that an off-path attacker cannot guess. */
    public static Bytes newTransaction() {
        byte[] id = new byte[TRANSACTION_BYTES];
        RANDOM.nextBytes(id);
        return Bytes.of(id);
    }

    public static Builder builder(int type, Bytes transaction) {
        return new Builder(type, transaction);
    }

    /** Parses the readable bytes of a buffer without consuming them. Empty if they are not a STUN message. */
    public static Optional<StunMessage> parse(ByteBuf datagram) {
        return datagram.readableBytes() > MAX_BYTES ? Optional.empty() : parse(ByteBufUtil.getBytes(datagram));
    }

    /** Parses a datagram. Empty if it is not a STUN message. */
    public static Optional<StunMessage> parse(byte[] datagram) {
        if (datagram.length < HEADER_BYTES || datagram.length > MAX_BYTES || datagram.length % 4 != 0) {
            return Optional.empty();
        }
        ByteBuffer in = ByteBuffer.wrap(datagram);
        int type = in.getShort();
        int length = Short.toUnsignedInt(in.getShort());
        if (type < 0 || type >= 0x4000 || length != datagram.length - HEADER_BYTES || in.getInt() != MAGIC_COOKIE) {
            return Optional.empty();
        }
        return Optional.ofNullable(parseAttributes(datagram.clone()));
    }

    private static @Nullable StunMessage parseAttributes(byte[] datagram) {
        ByteBuffer in = ByteBuffer.wrap(datagram).position(HEADER_BYTES);
        Map<Integer, Bytes> attributes = new LinkedHashMap<>();
        int integrityOffset = -1;
        boolean signed = false;
        boolean hasFingerprint = false;
        while (in.hasRemaining()) {
            int start = in.position();
            int type = Short.toUnsignedInt(in.getShort());
            int length = Short.toUnsignedInt(in.getShort());
            if (padded(length) > in.remaining() || hasFingerprint) {
                return null;
            }
            byte[] value = new byte[length];
            in.get(value).position(start + ATTRIBUTE_HEADER_BYTES + padded(length));
            if (type == FINGERPRINT) {
                if (!Arrays.equals(value, fingerprint(prefix(datagram, start, Integer.BYTES)))) {
                    return null;
                }
                hasFingerprint = true;
            } else if (type == MESSAGE_INTEGRITY || type == MESSAGE_INTEGRITY_SHA256) {
                if (length > (type == MESSAGE_INTEGRITY ? HMAC_SHA1_BYTES : HMAC_SHA256_BYTES)) {
                    return null;
                }
                integrityOffset = length == HMAC_SHA256_BYTES && integrityOffset < 0 ? start : integrityOffset;
                signed = true;
            } else if (!signed) {
                attributes.putIfAbsent(type, Bytes.of(value));
            }
        }
        return new StunMessage(datagram, attributes, integrityOffset);
    }

    public int type() {
        return ByteBuffer.wrap(datagram).getShort();
    }

    public Bytes transaction() {
        return Bytes.of(Arrays.copyOfRange(datagram, HEADER_BYTES - TRANSACTION_BYTES, HEADER_BYTES));
    }

    public Optional<Bytes> attribute(int type) {
        return Optional.ofNullable(attributes.get(type));
    }

    /** Returns the USERNAME attribute, or an empty string. */
    public String username() {
        return attribute(USERNAME)
                .map(value -> new String(value.toArray(), StandardCharsets.US_ASCII))
                .orElse("");
    }

    /** Returns the XOR-MAPPED-ADDRESS attribute: the endpoint from which the server received the request. */
    public Optional<Endpoint> mappedAddress() {
        byte[] value = attribute(XOR_MAPPED_ADDRESS).map(Bytes::toArray).orElse(new byte[0]);
        if (!(value.length == 8 && value[1] == IPV4) && !(value.length == 20 && value[1] == IPV6)) {
            return Optional.empty();
        }
        int port = Short.toUnsignedInt(ByteBuffer.wrap(value).getShort(2)) ^ MAGIC_COOKIE >>> 16;
        byte[] address = xorAddress(Arrays.copyOfRange(value, 4, value.length), datagram);
        return port == 0 ? Optional.empty() : Optional.of(new Endpoint(Address.of(address), port));
    }

    /** Returns whether the message has a valid, untruncated MESSAGE-INTEGRITY-SHA256 attribute (section 14.6). */
    public boolean isSignedWith(Bytes key) {
        int start = integrityOffset + ATTRIBUTE_HEADER_BYTES;
        return integrityOffset >= 0
                && MessageDigest.isEqual(
                        hmac(key, prefix(datagram, integrityOffset, HMAC_SHA256_BYTES)),
                        Arrays.copyOfRange(datagram, start, start + HMAC_SHA256_BYTES));
    }

    /** Computes HMAC-SHA256 (RFC 2104). */
    public static byte[] hmac(Bytes key, byte[] input) {
        HMac mac = new HMac(new SHA256Digest());
        mac.init(new KeyParameter(key.toArray()));
        mac.update(input, 0, input.length);
        byte[] result = new byte[HMAC_SHA256_BYTES];
        mac.doFinal(result, 0);
        return result;
    }

    /** Returns the input of a checksum attribute at an offset: the bytes before it, with a length that includes it. */
    private static byte[] prefix(byte[] message, int offset, int checksumBytes) {
        int length = offset - HEADER_BYTES + ATTRIBUTE_HEADER_BYTES + checksumBytes;
        return ByteBuffer.wrap(Arrays.copyOf(message, offset))
                .putShort(2, (short) length)
                .array();
    }

    /** Computes the value of FINGERPRINT (section 14.7). */
    private static byte[] fingerprint(byte[] input) {
        CRC32 crc = new CRC32();
        crc.update(input);
        return ByteBuffer.allocate(Integer.BYTES)
                .putInt((int) crc.getValue() ^ FINGERPRINT_MASK)
                .array();
    }

    /** XORs an address with the magic cookie and the transaction ID in a message's header (section 14.2). */
    private static byte[] xorAddress(byte[] address, byte[] message) {
        byte[] masked = new byte[address.length];
        for (int i = 0; i < address.length; i++) {
            masked[i] = (byte) (address[i] ^ message[4 + i]);
        }
        return masked;
    }

    private static int padded(int length) {
        return length + 3 & ~3;
    }

    /** Encodes one message of at most {@link #MAX_BYTES}. Not thread-safe. */
    public static final class Builder {
        private final ByteBuffer message = ByteBuffer.allocate(MAX_BYTES);

        private Builder(int type, Bytes transaction) {
            if (transaction.length() != TRANSACTION_BYTES) {
                throw new IllegalArgumentException("transaction ID must be " + TRANSACTION_BYTES + " bytes long");
            }
            message.putShort((short) type)
                    .putShort((short) 0)
                    .putInt(MAGIC_COOKIE)
                    .put(transaction.toArray());
        }

        public Builder add(int type, byte[] value) {
            message.putShort((short) type).putShort((short) value.length).put(value);
            message.position(padded(message.position()));
            return this;
        }

        public Builder username(String username) {
            return add(USERNAME, username.getBytes(StandardCharsets.US_ASCII));
        }

        public Builder mappedAddress(Endpoint endpoint) {
            byte[] address = xorAddress(endpoint.address().bytes(), message.array());
            return add(
                    XOR_MAPPED_ADDRESS,
                    ByteBuffer.allocate(4 + address.length)
                            .putShort((short) (endpoint.address().isV4() ? IPV4 : IPV6))
                            .putShort((short) (endpoint.port() ^ MAGIC_COOKIE >>> 16))
                            .put(address)
                            .array());
        }

        /** Adds ERROR-CODE without a reason phrase (section 14.8). */
        public Builder error(int code) {
            return add(ERROR_CODE, new byte[] {0, 0, (byte) (code / 100), (byte) (code % 100)});
        }

        /** Ends the message with MESSAGE-INTEGRITY-SHA256. */
        public byte[] sign(Bytes key) {
            byte[] input = prefix(message.array(), message.position(), HMAC_SHA256_BYTES);
            return add(MESSAGE_INTEGRITY_SHA256, hmac(key, input)).build();
        }

        public byte[] build() {
            message.putShort(2, (short) (message.position() - HEADER_BYTES));
            return Arrays.copyOf(message.array(), message.position());
        }
    }
}
