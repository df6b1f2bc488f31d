package io.wgfabric.jgroups.internal.transport;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Provides the byte streams between Raft members. They need not be secure, because {@link MemberTransport} runs mutual
 * TLS over them. Implementations are thread-safe.
 */
public interface MemberNetwork {
    /**
     * Accepts connections until the result is closed.
     *
     * @param acceptor takes ownership of each socket, and does not block
     */
    Closeable listen(Consumer<Socket> acceptor) throws IOException;

    /** Returns the addresses at which other members may listen. Does not block. */
    List<? extends SocketAddress> memberAddresses();

    /** Returns the address that members pass on to each other as this member's, or null if they find it themselves. */
    @Nullable InetSocketAddress advertisedAddress();

    /**
     * Opens a connection, blocking for a few seconds at most.
     *
     * @param failures the number of consecutive failed attempts, which selects among the IP addresses of a host name
     */
    Socket connect(SocketAddress address, int failures) throws IOException;
}
