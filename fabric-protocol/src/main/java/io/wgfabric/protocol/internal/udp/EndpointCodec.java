package io.wgfabric.protocol.internal.udp;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;

/** Encodes an endpoint as an IPv6 or IPv4-mapped address (RFC 4291 section 2.5.5.2) and a big-endian port. */
public final class EndpointCodec {
    public static final int BYTES = 18;

    private static final int IPV4_MAPPED = 0xffff;

    private EndpointCodec() {}

    public static byte[] encode(InetSocketAddress endpoint) {
        ByteBuffer buffer = ByteBuffer.allocate(BYTES);
        if (endpoint.getAddress() instanceof Inet4Address) {
            buffer.putLong(0).putInt(IPV4_MAPPED);
        }
        return buffer.put(endpoint.getAddress().getAddress())
                .putShort((short) endpoint.getPort())
                .array();
    }

    /** Consumes {@link #BYTES} bytes of the buffer. */
    public static InetSocketAddress decode(ByteBuffer buffer) {
        byte[] address = new byte[BYTES - Short.BYTES];
        buffer.get(address);
        try {
            return new InetSocketAddress(InetAddress.getByAddress(address), Short.toUnsignedInt(buffer.getShort()));
        } catch (UnknownHostException e) {
            throw new AssertionError("the address has a valid length", e);
        }
    }
}
