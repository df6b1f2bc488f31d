package io.wgfabric.manager.http;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP response. For {@code HEAD} requests the server omits the body.
 *
 * @param stream null unless the body is streamed; the server sends the status and headers and passes it the output
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record RestResponse(
        int status,
        Map<String, String> headers,
        byte[] body,
        @Nullable Consumer<StreamOutput> stream) {

    /** The output of a streaming response. Methods are non-blocking and may be called from any thread. */
    public interface StreamOutput {
        /**
         * Writes and flushes bytes. Only one write may be in progress at a time.
         *
         * @param last whether this is the final write
         * @param callback called with null on success, or with the failure
         */
        void write(ByteBuffer bytes, boolean last, Consumer<@Nullable Throwable> callback);

        /**
         * Ends the response normally if {@code failure} is null, and otherwise aborts the connection.
         * Call it once; to end normally, call it after the final write.
         */
        void end(@Nullable Throwable failure);

        /** Sets the listener for client disconnects. A server that cannot detect them fails the next write instead. */
        default void onDisconnect(Consumer<Throwable> listener) {}
    }

    /** Returns a string with only the HTTP status. The body is omitted because it may contain secrets. */
    @Override
    public String toString() {
        return "Response[" + status + "]";
    }
}
