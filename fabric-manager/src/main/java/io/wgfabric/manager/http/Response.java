package io.wgfabric.manager.http;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The answer to a request. For {@code HEAD} the server leaves the body out.
 *
 * @param stream null unless the body is a stream; then the server sends status and headers, and gives it the output
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record Response(
        int status,
        Map<String, String> headers,
        byte[] body,
        @Nullable Consumer<Output> stream) {

    /** The way of a stream to its client. No method blocks, and any thread may call them. */
    public interface Output {
        /**
         * Sends bytes at once. One write is under way at a time.
         *
         * @param last whether no other write follows
         * @param done gets null when they are sent, or else the failure
         */
        void write(ByteBuffer bytes, boolean last, Consumer<@Nullable Throwable> done);

        /**
         * Ends the response, once.
         *
         * @param failure null after the last write; else the connection is dropped, also during a write
         */
        void end(@Nullable Throwable failure);

        /** Sets who hears that the client has gone. A server that cannot tell lets the next write fail. */
        default void onGone(Consumer<Throwable> listener) {}

        /**
         * Asks the client for a sign of life that its HTTP library gives by itself (PING, RFC 9113 section 6.7). Where a
         * server cannot do that, nodes send heartbeats instead.
         *
         * @return tells whether anything has come from the client since; never true if nothing was asked
         */
        default BooleanSupplier probe() {
            return () -> false;
        }
    }

    /** Leaves out the body, which may have secrets. */
    @Override
    public String toString() {
        return "Response[" + status + "]";
    }
}
