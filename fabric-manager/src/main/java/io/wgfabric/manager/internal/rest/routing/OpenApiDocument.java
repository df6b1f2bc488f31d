package io.wgfabric.manager.internal.rest.routing;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ANYONE;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.GET;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;

import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Serves the OpenAPI document, which the build copies from docs/reference. It is generated ahead of time, because its
 * descriptions come from Javadoc. Thread-safe.
 */
public final class OpenApiDocument {
    public static final String PATH = "/openapi.json";

    /** The extension field that lists who may call an operation, as lower-case {@link AccessRequirement} names. */
    public static final String ALLOWED_CALLERS_FIELD = "x-fabric-admits";

    private byte @Nullable [] compactJson;

    public List<ApiRoute> routes() {
        return List.of(route(GET, OpenApiDocument.PATH, this::serve, ANYONE)
                .named(ApiTag.CLUSTER, "getApiSpecification")
                .describedAs("Returns this OpenAPI document.")
                .returns(JsonNode.class));
    }

    private RestBody serve(RestExchange exchange) {
        return new RestBody.Content(ApiRoute.JSON, compactJson(exchange.publicUrl()));
    }

    /** Reads the document at the first request for it. A manager's public URL does not change while it runs. */
    private synchronized byte[] compactJson(@Nullable String publicUrl) {
        if (compactJson == null) {
            JsonNode document = read();
            if (publicUrl != null) {
                document.withObject("/servers/0").put("url", publicUrl);
            }
            compactJson = Json.mapper().writeValueAsBytes(document);
        }
        return compactJson;
    }

    private static JsonNode read() {
        try (InputStream in = OpenApiDocument.class.getResourceAsStream("/io/wgfabric/manager/openapi.json")) {
            return Json.mapper().readTree(Objects.requireNonNull(in, PATH));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
