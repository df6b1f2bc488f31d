package io.wgfabric.manager.internal.rest.routing;

import io.wgfabric.api.internal.schema.AbsentIfEmpty;
import io.wgfabric.api.internal.schema.Default;
import io.wgfabric.api.internal.schema.Inline;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Rejects a request body that omits a record component that is not {@link Nullable}, which the OpenAPI document lists as
 * required. Data binding would substitute null, zero or false.
 */
public final class RequiredFields {
    private record Field(String name, Type type, boolean required, boolean inline) {}

    private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            return Stream.of(type.getRecordComponents())
                    .map(component -> new Field(
                            component.getName(),
                            component.getGenericType(),
                            isRequired(component),
                            component.getAccessor().isAnnotationPresent(Inline.class)))
                    .toList();
        }
    };

    private RequiredFields() {}

    /** Returns whether JSON must have a component. */
    public static boolean isRequired(RecordComponent component) {
        return !component.getAnnotatedType().isAnnotationPresent(Nullable.class)
                && !component.getAccessor().isAnnotationPresent(AbsentIfEmpty.class)
                && !component.isAnnotationPresent(Default.class)
                && component.getType() != Optional.class;
    }

    /**
     * Checks a body and the records nested in it. Values of the wrong type are left to data binding.
     *
     * @param error creates the exception from the incomplete object and a message
     */
    static void check(Class<?> type, JsonNode body, BiFunction<JsonNode, String, RuntimeException> error) {
        check(type, body, "", error);
    }

    private static void check(
            Type type, JsonNode value, String path, BiFunction<JsonNode, String, RuntimeException> error) {
        if (type instanceof ParameterizedType container) {
            Type[] arguments = container.getActualTypeArguments();
            Iterable<JsonNode> elements = container.getRawType() == Optional.class ? List.of(value) : value;
            elements.forEach(element -> check(arguments[arguments.length - 1], element, path, error));
        } else if (type instanceof Class<?> plain && plain.isRecord() && value.isObject()) {
            for (Field field : FIELDS.get(plain)) {
                if (field.inline) {
                    if (field.required) {
                        check(field.type, value, path, error);
                    }
                } else if (value.has(field.name)) {
                    check(field.type, value.get(field.name), path + field.name + ".", error);
                } else if (field.required) {
                    throw error.apply(value, "field '" + path + field.name + "' is required");
                }
            }
        }
    }
}
