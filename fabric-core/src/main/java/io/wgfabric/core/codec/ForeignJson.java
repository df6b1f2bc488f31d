package io.wgfabric.core.codec;

import io.wgfabric.api.Fabric;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * Converts the fabric's values to and from maps, lists, texts and numbers, which every mapper knows. So an application's
 * mapper gives them the form of the REST interface, whatever its own settings are.
 */
final class ForeignJson {
    static final String NAME = "wgfabric";

    private ForeignJson() {}

    static boolean isValue(Class<?> type) {
        String name = type.getPackageName();
        boolean ours = name.equals(Fabric.class.getPackageName()) || name.startsWith("io.wgfabric.core");
        return ours && !type.isArray() && !Throwable.class.isAssignableFrom(type);
    }

    static Object plain(Object value) {
        return Json.mapper().convertValue(value, Object.class);
    }

    /** @param refusal makes the other mapper's exception for a value that has not the form of its type */
    static <E extends Exception> Object read(@Nullable Object plain, Class<?> type, Function<String, E> refusal)
            throws E {
        try {
            return Objects.requireNonNull(Json.mapper().convertValue(plain, type));
        } catch (JacksonException | IllegalArgumentException e) {
            throw refusal.apply(
                    String.valueOf(e instanceof JacksonException bad ? bad.getOriginalMessage() : e.getMessage()));
        }
    }
}
