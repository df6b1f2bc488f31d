package io.wgfabric.manager.rest.routing;

import io.wgfabric.manager.http.RestRequest;
import io.wgfabric.manager.http.RestResponse;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A routed request and the response being built for it. Used by one thread at a time. */
public final class RestExchange {
    private final RestRequest request;
    private final Map<String, String> pathParams;
    private final ApiCaller caller;
    private final Map<String, String> headers;
    private int status = 200;
    private byte[] body = new byte[0];
    private @Nullable Consumer<RestResponse.StreamOutput> stream;
    private CompletionStage<?> completion = CompletableFuture.completedFuture(null);

    /**
     * Creates an exchange for a routed request.
     *
     * @param headers the response headers, which are also sent with an error response
     */
    public RestExchange(
            RestRequest request, Map<String, String> pathParams, ApiCaller caller, Map<String, String> headers) {
        this.headers = headers;
        this.request = request;
        this.pathParams = pathParams;
        this.caller = caller;
    }

    public RestRequest request() {
        return request;
    }

    public ApiCaller caller() {
        return caller;
    }

    public String pathParam(String name) {
        return Objects.requireNonNull(pathParams.get(name), name);
    }

    /** Returns the first value of a query parameter: empty if it has no value, or null if it is absent. */
    public @Nullable String queryParam(String name) {
        String value = valueOf(name, request.query(), "&");
        return value == null ? null : decode(value);
    }

    public @Nullable String cookie(String name) {
        return cookie(request, name);
    }

    public static @Nullable String cookie(RestRequest request, String name) {
        return valueOf(name, request.headers().apply("Cookie"), "; *");
    }

    private static @Nullable String valueOf(String name, @Nullable String pairs, String separator) {
        return pairs == null
                ? null
                : Stream.of(pairs.split(separator, -1))
                        .map(pair -> pair.split("=", 2))
                        .filter(pair -> pair[0].equals(name))
                        .map(pair -> pair.length == 1 ? "" : pair[1])
                        .findFirst()
                        .orElse(null);
    }

    static String decode(String escaped) {
        try {
            return URLDecoder.decode(escaped, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw RestEndpointHelper.invalid(
                    "invalid percent-encoding in path or query: % must be followed by two hexadecimal digits");
        }
    }

    /** Returns a request header. */
    public @Nullable String header(String name) {
        return request.headers().apply(name);
    }

    /** Sets a response header. */
    public RestExchange header(String name, String value) {
        headers.put(name, value);
        return this;
    }

    public RestExchange status(int code) {
        status = code;
        return this;
    }

    void body(String type, byte[] bytes) {
        header("Content-Type", type);
        body = bytes;
    }

    public void stream(Consumer<RestResponse.StreamOutput> source) {
        stream = source;
    }

    /** Defers sending the response until the given asynchronous stage has finished building it. */
    void completeAfter(CompletionStage<?> stage) {
        completion = stage;
    }

    public CompletionStage<RestResponse> response() {
        return completion.thenApply(ignored -> new RestResponse(status, Map.of(), body, stream));
    }
}
