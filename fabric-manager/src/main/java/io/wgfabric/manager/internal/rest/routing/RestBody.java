package io.wgfabric.manager.internal.rest.routing;

import io.wgfabric.manager.http.RestResponse;
import java.util.function.Consumer;

/** What a handler returns if its response is not a JSON value. */
public sealed interface RestBody {
    /** No body, with the status 204. */
    RestBody NO_CONTENT = new Empty(204);

    RestBody NOT_MODIFIED = new Empty(304);

    record Empty(int status) implements RestBody {}

    /** Bytes that are buffered until the client has read them. The request fails if too much is already buffered. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Content(String mediaType, byte[] bytes) implements RestBody {}

    /** Bytes to which no size limit applies. Use this only for trusted callers. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Download(byte[] bytes) implements RestBody {}

    /** A body that {@code source} writes after the handler has returned, for as long as it needs. */
    record Streaming(String mediaType, Consumer<RestResponse.StreamOutput> source) implements RestBody {}
}
