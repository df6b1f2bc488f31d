package io.wgfabric.manager.internal.rest.routing;

import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.invalid;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.overloaded;

import io.wgfabric.api.Actor;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.manager.http.RestRequest;
import io.wgfabric.manager.http.RestResponse;
import io.wgfabric.manager.internal.rest.routing.AsyncRestResponder.ReadResult;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.wire.SentByAgent;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectReader;

/** A REST request together with its response. Used by one thread at a time. */
public final class RestExchange {
    private static final int MAX_PAGE_SIZE = 1_000;

    /** The quotes are optional, so that a client can send the value of a JSON field as it is. */
    private static final Pattern ENTITY_TAG = Pattern.compile("(\"?)([\\w-]{1,64})\\1");

    private final RestRequest request;
    private final @Nullable String publicUrl;
    private final Map<String, String> pathParams;
    private final ApiCallerIdentity caller;
    private final Map<String, String> headers;
    private int status = 200;
    private byte[] body = new byte[0];
    private @Nullable Consumer<RestResponse.StreamOutput> stream;
    private CompletionStage<?> completion = CompletableFuture.completedFuture(null);

    /**
     * Creates the context for handling one REST request. The given response headers are also sent with an error
     * response.
     */
    public RestExchange(
            RestRequest request,
            @Nullable String publicUrl,
            Map<String, String> pathParams,
            ApiCallerIdentity caller,
            Map<String, String> headers) {
        this.headers = headers;
        this.request = request;
        this.publicUrl = publicUrl;
        this.pathParams = pathParams;
        this.caller = caller;
    }

    public RestRequest request() {
        return request;
    }

    /** Returns the origin at which browsers reach this manager, or null if none is configured. */
    public @Nullable String publicUrl() {
        return publicUrl;
    }

    public ApiCallerIdentity caller() {
        return caller;
    }

    public Actor actor() {
        return caller.actor();
    }

    /** Returns the request's idempotency key, or a random ID if it has none. */
    public RequestId requestId() {
        String key = header("Idempotency-Key");
        try {
            return new RequestId(key == null ? UUID.randomUUID().toString() : key);
        } catch (IllegalArgumentException e) {
            throw invalid("invalid Idempotency-Key: " + e.getMessage());
        }
    }

    /** Returns the entity tag in {@code If-Match} (RFC 9110 section 13.1.1), or null if any version may be replaced. */
    public @Nullable String ifMatch() {
        String value = header("If-Match");
        if (value == null || value.equals("*")) {
            return null;
        }
        Matcher tag = ENTITY_TAG.matcher(value);
        if (!tag.matches()) {
            throw invalid("If-Match must be one strong entity tag; use the 'etag' field of the object");
        }
        return tag.group(2);
    }

    public void setEntityTag(String tag) {
        header("ETag", '"' + tag + '"');
    }

    public <T> T parseBody(Class<T> type) {
        byte[] json = request.body();
        if (json.length == 0) {
            throw invalid("request must have a JSON body");
        }
        try {
            RequiredFields.check(type, Json.mapper().readTree(json), (object, problem) -> invalid(problem));
            ObjectReader reader = Json.mapper().readerFor(type).with(StreamReadFeature.STRICT_DUPLICATE_DETECTION);
            if (type.isAnnotationPresent(SentByAgent.class)) {
                reader = reader.without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
            }
            T value = reader.readValue(json);
            if (value == null) {
                throw invalid("request body must not be null");
            }
            Json.requireValues(Json.mapper().createParser(json));
            return value;
        } catch (JacksonException e) {
            throw invalid(JsonErrorFormatter.describe(e, "request body"));
        } catch (IllegalArgumentException e) {
            throw invalid(String.valueOf(e.getMessage()));
        }
    }

    /** Returns whether the media type of the body is {@code application/yaml} (RFC 9512). */
    public boolean hasYamlBody() {
        String contentType = header("Content-Type");
        return contentType != null && contentType.split(";", 2)[0].strip().equalsIgnoreCase("application/yaml");
    }

    public String pathParam(String name) {
        return Objects.requireNonNull(pathParams.get(name), name);
    }

    /** Returns the first value of a query parameter. Empty if the parameter has no value; null if absent. */
    public @Nullable String queryParam(String name) {
        String value = valueOf(name, request.query(), "&");
        return value == null ? null : decode(value);
    }

    public int numberParam(String name, int defaultValue, int min, int max) {
        return (int) numberParam(name, (long) defaultValue, min, max);
    }

    public long numberParam(String name, long defaultValue, long min, long max) {
        String text = queryParam(name);
        if (text == null) {
            return defaultValue;
        }
        try {
            long value = Long.parseLong(text);
            if (value >= min && value <= max) {
                return value;
            }
        } catch (NumberFormatException e) {
            throw invalid("query parameter '" + name + "' must be an integer");
        }
        throw invalid("query parameter '" + name + "' must be between " + min + " and " + max);
    }

    public boolean booleanParam(String name) {
        String text = queryParam(name);
        if (text == null || text.equals("false")) {
            return false;
        }
        // A bare "?name" sets the flag, but "?name=" is what an unset variable in a script produces.
        if (text.equals("true") || ("&" + request.query() + "&").contains("&" + name + "&")) {
            return true;
        }
        throw invalid("query parameter '" + name + "' must be true or false");
    }

    /** Returns one page of a list. The {@code limit} and {@code after} query parameters select it. */
    public <S, T> Page<T> page(ReadResult read, Stream<S> source, Function<S, String> key, Function<S, T> row) {
        return page(MAX_PAGE_SIZE, read, source, key, row);
    }

    public <S, T> Page<T> page(
            int maxLimit, ReadResult read, Stream<S> source, Function<S, String> key, Function<S, T> row) {
        int limit = numberParam("limit", maxLimit, 1, maxLimit);
        String after = queryParam("after");
        Stream<S> remaining =
                source.filter(item -> after == null || key.apply(item).compareTo(after) > 0);
        List<S> candidates = remaining.limit(limit + 1L).toList();
        List<T> items = candidates.stream().limit(limit).map(row).toList();
        String next = candidates.size() > limit ? key.apply(candidates.get(limit - 1)) : null;
        return new Page<>(items, next, read.view().revision(), read.staleFlag());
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
            throw invalid("invalid percent-encoding in path or query: % must be followed by two hexadecimal digits");
        }
    }

    public @Nullable String header(String name) {
        return request.headers().apply(name);
    }

    public RestExchange header(String name, String value) {
        headers.put(name, value);
        return this;
    }

    public RestExchange status(int code) {
        status = code;
        return this;
    }

    public RestExchange noStore() {
        return header("Cache-Control", "no-store");
    }

    /** Sets the response header that marks the data as possibly stale. Throws if the caller accepts only confirmed data. */
    public void markStale(boolean stale) {
        if (stale && "true".equals(header(ControlPlaneClient.LINEARIZABLE_HEADER))) {
            throw ProblemDetailsException.unavailable(
                    "no quorum has confirmed this manager's state; check that a majority of the managers is running");
        }
        if (stale) {
            header("Fabric-Stale", "true");
        }
    }

    public void sendJson(int code, Object value) {
        status(code).sendBytes(ApiRoute.JSON, Json.mapper().writeValueAsBytes(value));
    }

    /** Responds with a body that is buffered until the client has read it. Fails if too much is already buffered. */
    public void sendBytes(String type, byte[] bytes) {
        if (!request.connection().tryReserve(bytes.length)) {
            throw overloaded(
                    "too many unread responses are buffered for this client; read the earlier responses, then retry");
        }
        body(type, bytes);
    }

    void body(String type, byte[] bytes) {
        header("Content-Type", type);
        body = bytes;
    }

    public void stream(Consumer<RestResponse.StreamOutput> source) {
        stream = source;
    }

    /** Defers sending the response until the given asynchronous stage has finished building it. */
    public void completeAfter(CompletionStage<?> stage) {
        completion = stage;
    }

    public CompletionStage<RestResponse> response() {
        return completion.thenApply(ignored -> new RestResponse(status, Map.of(), body, stream));
    }
}
