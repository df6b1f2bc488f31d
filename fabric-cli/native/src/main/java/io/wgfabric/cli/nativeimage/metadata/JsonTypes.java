package io.wgfabric.cli.nativeimage.metadata;

import io.wgfabric.protocol.internal.codec.Json;
import java.lang.reflect.AnnotatedElement;
import java.util.List;
import java.util.stream.Stream;

/**
 * The list of the types that can be bound to JSON. {@link Json} binds only records and enums, so the list is derived from
 * the class path, and a new type needs no entry.
 */
public final class JsonTypes {
    private static final List<Class<?>> OWN_CLASSES = ClassPathScanner.classesIn("io.wgfabric");

    private JsonTypes() {}

    /** Returns all records and enums. */
    public static List<Class<?>> values() {
        return OWN_CLASSES.stream()
                .filter(type -> type.isRecord() || type.isEnum())
                .toList();
    }

    /**
     * Returns the other types that Jackson inspects: the interfaces of the values, the mix-ins, and the serializers that
     * it instantiates from an annotation.
     */
    static List<Class<?>> helpers() {
        List<Class<?>> values = values();
        return OWN_CLASSES.stream()
                .filter(type -> !type.isRecord() && !type.isEnum() && !type.isAnonymousClass())
                .filter(type -> values.stream().anyMatch(type::isAssignableFrom)
                        || hasJacksonAnnotation(type)
                        || Stream.of(type.getDeclaredMethods()).anyMatch(JsonTypes::hasJacksonAnnotation)
                        || (type.getSuperclass() != null && isJackson(type.getSuperclass())))
                .toList();
    }

    private static boolean hasJacksonAnnotation(AnnotatedElement element) {
        return Stream.of(element.getAnnotations()).anyMatch(annotation -> isJackson(annotation.annotationType()));
    }

    private static boolean isJackson(Class<?> type) {
        return type.getName().contains(".jackson.");
    }
}
