package io.wgfabric.manager.http;

import java.security.cert.X509Certificate;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A request whose body has arrived.
 *
 * @param path as it was sent, with its escapes
 * @param query the text behind the question mark as it was sent; null for none
 * @param headers gives the value of a header in whatever case it is written, or null; {@code Host} also in HTTP/2
 * @param from the IP address of the client
 * @param certificates those that the client has shown in TLS, its own first; null for none. The server must end TLS
 *     itself, since only that proves who has the key
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record Request(
        String method,
        String path,
        @Nullable String query,
        Function<String, @Nullable String> headers,
        byte[] body,
        String from,
        X509Certificate @Nullable [] certificates,
        Connection connection) {

    /** A server that limits its connections hears through this what the handler knows of one. */
    public interface Connection {
        /** The connection of a server that wants to hear nothing. */
        Connection ANY = new Connection() {};

        /** Tells that the client has the credential of this node or operator. */
        default void known(String id) {}

        /** Tells that this answer may take any time. */
        default void unlimit() {}

        /** Returns whether there is room to keep this many bytes until the client has read them. */
        default boolean hold(int bytes) {
            return true;
        }
    }

    /** Leaves out headers and body, which have secrets. */
    @Override
    public String toString() {
        return method + " " + path;
    }
}
