package io.wgfabric.manager.internal.rest.routing;

import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;

/**
 * Serves the OpenAPI document, which the build copies from docs/reference. It is generated ahead of time, because its
 * descriptions come from Javadoc. Thread-safe.
 */
public final class OpenApiDocument {
    public static final String PATH = "/openapi.json";

    /** The extension field that lists who may call an operation, as lower-case {@link AccessRequirement} names. */
    public static final String ALLOWED_CALLERS_FIELD = "x-fabric-admits";

    /** Defers reading the document until the first request for it. */
    private static final class Holder {
        static final byte[] COMPACT_JSON = readCompact();
    }

    private OpenApiDocument() {}

    public static void serve(RestExchange exchange) {
        exchange.sendBytes(ApiRoute.JSON, Holder.COMPACT_JSON);
    }

    private static byte[] readCompact() {
        try (InputStream in = OpenApiDocument.class.getResourceAsStream("/io/wgfabric/manager/openapi.json")) {
            return Json.mapper().writeValueAsBytes(Json.mapper().readTree(Objects.requireNonNull(in, PATH)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
