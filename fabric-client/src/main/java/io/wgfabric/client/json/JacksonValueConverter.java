package io.wgfabric.client.json;

import io.wgfabric.protocol.internal.codec.Json;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * Converts this library's types to and from plain maps, lists, strings and numbers. This lets an application's Jackson
 * mapper use the REST API's JSON format regardless of its own settings.
 */
final class JacksonValueConverter {
    static final String MODULE_NAME = "wgfabric";

    private JacksonValueConverter() {}

    static boolean isFabricType(Class<?> type) {
        return type.getPackageName().startsWith("io.wgfabric.api")
                && !type.isArray()
                && !Throwable.class.isAssignableFrom(type);
    }

    static Object toUntyped(Object value) {
        return Json.mapper().convertValue(value, Object.class);
    }

    static <E extends Exception> Object fromUntyped(
            @Nullable Object untyped, Class<?> type, Function<String, E> exceptionFactory) throws E {
        try {
            Json.requireValues(Json.mapper().treeAsTokens(Json.mapper().valueToTree(untyped)));
            return Objects.requireNonNull(Json.mapper().convertValue(untyped, type));
        } catch (JacksonException | IllegalArgumentException e) {
            throw exceptionFactory.apply(String.valueOf(
                    e instanceof JacksonException jackson ? jackson.getOriginalMessage() : e.getMessage()));
        }
    }
}
