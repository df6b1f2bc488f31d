package io.wgfabric.peer.internal.netstack;

import io.wgfabric.protocol.internal.udp.EndpointCodec;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;

/** The overlay endpoints of a TCP connection, and when it was opened. */
public record ConnectionInfo(InetSocketAddress local, InetSocketAddress remote, Instant opened) {
    private static final int BYTES = 2 * EndpointCodec.BYTES + Long.BYTES;

    static ConnectionInfo decode(ByteBuffer bytes) {
        return new ConnectionInfo(
                EndpointCodec.decode(bytes), EndpointCodec.decode(bytes), Instant.EPOCH.plusNanos(bytes.getLong()));
    }

    /**
     * Decodes the name of a Unix socket from which the helper has connected to a server. Any process can give a socket
     * such a name, so it proves something only if the server is in a {@link SocketDirectory}.
     */
    public static Optional<ConnectionInfo> ofSocketName(String name) {
        try {
            byte[] bytes = Base64.getUrlDecoder().decode(name);
            return bytes.length == BYTES ? Optional.of(decode(ByteBuffer.wrap(bytes))) : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
