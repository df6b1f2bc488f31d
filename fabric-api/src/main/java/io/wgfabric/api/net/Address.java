package io.wgfabric.api.net;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.regex.Pattern;

/**
 * An IPv4 or IPv6 address, parsed only from a literal and never resolved through DNS.
 *
 * <p>Immutable. IPv4 addresses sort before IPv6 addresses, then by numeric value.
 */
public final class Address implements Comparable<Address> {
    private static final Pattern IPV4_PATTERN = Pattern.compile("[0-9]{1,3}(\\.[0-9]{1,3}){3}");
    private static final Pattern IPV6_PATTERN = Pattern.compile("[0-9A-Fa-f:.]{2,45}");

    /** The parse error message. It omits the input, which could be a secret entered in the wrong field. */
    private static final String INVALID_FORMAT = "invalid IP address: expected a literal such as 10.0.0.1 or fd00::1";

    private final byte[] bytes;

    private Address(byte[] bytes) {
        this.bytes = bytes;
    }

    /**
     * Returns the address with the given bytes, which are copied.
     *
     * @param bytes 4 or 16 bytes in network byte order
     * @throws IllegalArgumentException if the array has any other length
     */
    public static Address of(byte[] bytes) {
        if (bytes.length != 4 && bytes.length != 16) {
            throw new IllegalArgumentException("IP address must be 4 or 16 bytes, got " + bytes.length);
        }
        return new Address(bytes.clone());
    }

    public static Address of(InetAddress address) {
        return new Address(address.getAddress());
    }

    /**
     * Parses an IP address literal such as {@code 10.0.0.1} or {@code fd00::1}.
     *
     * @throws IllegalArgumentException if the text is not a literal, or has brackets or a zone ID
     */
    public static Address parse(String text) {
        boolean isLiteral = IPV4_PATTERN.matcher(text).matches()
                || (text.indexOf(':') >= 0 && IPV6_PATTERN.matcher(text).matches());
        if (!isLiteral) {
            throw new IllegalArgumentException(INVALID_FORMAT);
        }
        try {
            return of(InetAddress.getByName(text));
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException(INVALID_FORMAT, e);
        }
    }

    static Address of(BigInteger value, int length) {
        byte[] raw = value.toByteArray();
        byte[] out = new byte[length];
        int count = Math.min(raw.length, length);
        System.arraycopy(raw, raw.length - count, out, length - count, count);
        return new Address(out);
    }

    public boolean isV4() {
        return bytes.length == 4;
    }

    /** Returns whether this address is in 127.0.0.0/8 or is ::1. */
    public boolean isLoopback() {
        return toInetAddress().isLoopbackAddress();
    }

    /** Returns the address length in bits: 32 or 128. */
    public int bits() {
        return bytes.length * 8;
    }

    public byte[] bytes() {
        return bytes.clone();
    }

    /** Returns this address with all but the first {@code length} bits cleared. */
    @SuppressWarnings("ReferenceEquality") // The bytes are copied only if they change.
    Address masked(int length) {
        byte[] masked = bytes;
        for (int i = length / Byte.SIZE; i < bytes.length; i++) {
            byte maskedByte = (byte) (bytes[i] & 0xff00 >> Math.max(0, length - i * Byte.SIZE));
            if (maskedByte != bytes[i]) {
                masked = masked == bytes ? bytes.clone() : masked;
                masked[i] = maskedByte;
            }
        }
        return masked == bytes ? this : new Address(masked);
    }

    BigInteger value() {
        return new BigInteger(1, bytes);
    }

    public InetAddress toInetAddress() {
        try {
            return InetAddress.getByAddress(bytes);
        } catch (UnknownHostException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the next address, wrapping around at the end of the address family. */
    public Address next() {
        return step(1, (byte) 0);
    }

    /** Returns this IP address minus one. The all-zeros address wraps around to the highest address. */
    public Address previous() {
        return step(-1, (byte) -1);
    }

    private Address step(int delta, byte carryValue) {
        byte[] result = bytes.clone();
        for (int i = result.length - 1; i >= 0; i--) {
            result[i] = (byte) (result[i] + delta);
            if (result[i] != carryValue) {
                break;
            }
        }
        return new Address(result);
    }

    /** Returns the single-address prefix (/32 or /128) of this address. */
    public Prefix toPrefix() {
        return Prefix.of(this, bits());
    }

    @Override
    public int compareTo(Address other) {
        int byFamily = Integer.compare(bytes.length, other.bytes.length);
        return byFamily != 0 ? byFamily : Arrays.compareUnsigned(bytes, other.bytes);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Address address && Arrays.equals(bytes, address.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    /** Returns dotted-decimal notation for IPv4 and the canonical RFC 5952 form for IPv6. */
    @Override
    public String toString() {
        if (isV4()) {
            return (bytes[0] & 0xff) + "." + (bytes[1] & 0xff) + "." + (bytes[2] & 0xff) + "." + (bytes[3] & 0xff);
        }
        return toCompressedString();
    }

    /**
     * Formats an IPv6 address in compressed form (RFC 5952 section 4). "::" replaces the first longest run of zero
     * groups.
     */
    private String toCompressedString() {
        int[] groups = new int[8];
        for (int i = 0; i < 8; i++) {
            groups[i] = (bytes[2 * i] & 0xff) << 8 | (bytes[2 * i + 1] & 0xff);
        }
        int bestStart = -1;
        int bestLength = 1;
        for (int i = 0; i < 8; i++) {
            int j = i;
            while (j < 8 && groups[j] == 0) {
                j++;
            }
            if (j - i > bestLength) {
                bestStart = i;
                bestLength = j - i;
            }
            i = Math.max(i, j - 1);
        }
        StringBuilder out = new StringBuilder(39);
        for (int i = 0; i < 8; i++) {
            if (i == bestStart) {
                out.append("::");
                i += bestLength - 1;
                continue;
            }
            if (out.length() > 0 && out.charAt(out.length() - 1) != ':') {
                out.append(':');
            }
            out.append(Integer.toHexString(groups[i]));
        }
        return out.toString();
    }
}
