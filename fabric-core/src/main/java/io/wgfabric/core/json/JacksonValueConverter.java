package io.wgfabric.core.json;

import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.protocol.internal.codec.Json;
import java.util.List;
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

    private static final List<String> PACKAGES =
            List.of("io.wgfabric.api", "io.wgfabric.core", "io.wgfabric.protocol", "io.wgfabric.manager.client.model");

    private JacksonValueConverter() {}

    static boolean isFabricType(Class<?> type) {
        String name = type.getPackageName();
        boolean inFabricPackage = PACKAGES.stream().anyMatch(name::startsWith);
        return inFabricPackage && !type.isArray() && !Throwable.class.isAssignableFrom(type);
    }

    static Object toUntyped(Object value) {
        return StateCodec.MAPPER.convertValue(value, Object.class);
    }

    static <E extends Exception> Object fromUntyped(
            @Nullable Object untyped, Class<?> type, Function<String, E> exceptionFactory) throws E {
        try {
            Json.requireValues(StateCodec.MAPPER.treeAsTokens(StateCodec.MAPPER.valueToTree(untyped)));
            return Objects.requireNonNull(StateCodec.MAPPER.convertValue(untyped, type));
        } catch (JacksonException | IllegalArgumentException e) {
            throw exceptionFactory.apply(String.valueOf(
                    e instanceof JacksonException jackson ? jackson.getOriginalMessage() : e.getMessage()));
        }
    }
}
